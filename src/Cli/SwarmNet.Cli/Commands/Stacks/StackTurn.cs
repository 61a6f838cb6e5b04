using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>One command's place among those that deploy a stack, or roll it back.</summary>
internal sealed class StackTurn
{
    // Outlasts the election of a leader.
    private static readonly TimeSpan s_engineTimeout = TimeSpan.FromSeconds(20);

    private readonly Invocation _invocation;
    private readonly string _stack;
    private readonly TurnAnswer _ticket;
    private string _announced = "";

    private StackTurn(Invocation invocation, string stack, TurnAnswer ticket) =>
        (_invocation, _stack, _ticket) = (invocation, stack, ticket);

    /// <summary>How long the command has waited for its turn, which counts towards its timeout.</summary>
    public TimeSpan Waited { get; private set; }

    public static string WaitFor(bool awaitsRollout) => awaitsRollout ? QueuedRequest.Rollout : QueuedRequest.Migrations;

    /// <summary>Notes when the command has begun.</summary>
    /// <exception cref="EngineException">The swarm does not record deployments, or not this caller's.</exception>
    public static StackTurn Take(Invocation invocation, string stack)
    {
        var ticket = invocation.Context.Client.Call(DeploymentCalls.Turn, stack, new());

        // The plan would refuse each service, and only after the builds.
        if (ticket.AwaitedChoice is { Length: > 0 } refusal && !MixedVolumeChoice.IsGiven(invocation))
        {
            throw new CliException($"{refusal}\nNo service was changed.");
        }

        return new(invocation, stack, ticket);
    }

    /// <summary>As <see cref="Take"/>; null if the services have to be sent one by one, as the Docker CLI does.</summary>
    public static StackTurn? TryTake(Invocation invocation, string stack)
    {
        try
        {
            return invocation.Context.IsDocker ? null : Take(invocation, stack);
        }
        catch (EngineException error) when (error.Status is 403 or 404)
        {
            // A Docker Engine lacks the route. If the role is the cause, the plan says so.
            return null;
        }
    }

    /// <summary>The error by which the client itself finds a plan outdated.</summary>
    public static EngineException Busy(string stack) =>
        new(409, $"stack {stack} is being deployed: try again") { Code = ErrorCode.PlanOutdated };

    /// <exception cref="EngineException">With <see cref="ErrorCode.PlanOutdated"/> if the command must wait, and plan again.</exception>
    public CommitAnswer Commit(CommitRequest request) => request is RollbackRequest rollback
        ? Send(DeploymentCalls.RollBack, rollback)
        : Send(DeploymentCalls.Create, (DeployRequest)request);

    public void ConfirmRollback(long number) =>
        _invocation.Context.Client.Call(DeploymentCalls.ConfirmRollback, _stack, new((ulong)number));

    /// <summary>What a change of these services would have to wait for, in words; empty for nothing.</summary>
    public string Obstacle(IReadOnlyList<string> changed, bool awaitsRollout) =>
        Send(DeploymentCalls.Turn, new() { Changed = [.. changed], WaitFor = WaitFor(awaitsRollout) }).Obstacle;

    /// <summary>Returns when these services may be changed. True if that took a wait.</summary>
    public bool Await(IReadOnlyList<string> changed, bool awaitsRollout, TimeSpan? timeout)
    {
        var context = _invocation.Context;
        var (start, before, answered, polls) = (context.Time.GetTimestamp(), Waited, Waited, 0);
        if (IsFree())
        {
            return false;
        }

        return Convergence.Wait(context, IsFree) ? true : throw new CliException("Interrupted. No service was changed.", 130);

        bool IsFree()
        {
            Waited = before + context.Time.GetElapsedTime(start);
            try
            {
                polls++;
                var obstacle = Obstacle(changed, awaitsRollout);
                answered = Waited;
                Announce(obstacle, timeout);
                return obstacle.Length == 0;
            }
            catch (Exception error) when (error is EngineException { Status: >= 500 } or EngineUnreachableException
                && polls > 1 && Waited - answered < s_engineTimeout)
            {
                return false;
            }
        }
    }

    /// <summary>Sends a request that must wait for its turn.</summary>
    private TAnswer Send<TBody, TAnswer>(Call<string, TBody, TAnswer> call, TBody body)
        where TBody : QueuedRequest
        where TAnswer : class
    {
        var waitFor = _invocation.Flags.IsSet("overtake") ? QueuedRequest.Nothing : body.WaitFor ?? QueuedRequest.Migrations;
        try
        {
            return _invocation.Context.Client
                .Call(call, _stack, body with { WaitFor = waitFor, After = _ticket.After, RequestedAt = _ticket.RequestedAt });
        }
        catch (EngineException error) when (error.Status == 412)
        {
            throw new CliException($"{error.Message}\nNo service was changed.");
        }
    }

    private void Announce(string obstacle, TimeSpan? timeout)
    {
        if (obstacle.Length > 0 && Waited >= timeout)
        {
            throw new CliException($"{obstacle} is still running, so no service was changed: try again later, or pass --overtake");
        }

        if (obstacle.Length > 0 && obstacle != _announced)
        {
            _invocation.Error.WriteLine($"Waiting for {obstacle} (--overtake does not wait)");
            _announced = obstacle;
        }
    }
}
