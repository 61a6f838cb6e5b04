using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The steps of <c>up</c>, <c>stack deploy</c> and <c>stack rollback</c>. The commands differ in their source.</summary>
/// <param name="invocation">A command with the flags of a rollout.</param>
/// <param name="timeout">For the turn and the services together; null for no limit.</param>
/// <param name="rules">How a project's command waits; null for a stack's.</param>
internal sealed class Deployment(Invocation invocation, TimeSpan? timeout, WaitRules? rules = null)
{
    private readonly CliContext _context = invocation.Context;
    private readonly FlagSet _flags = invocation.Flags;

    // Null where the deployment is not recorded, as under the name docker.
    private StackTurn? _turn;

    // Where detaching is the default, --timeout asks for the wait.
    private bool Waits => !_flags.IsSet("detach") || (!_flags.Changed("detach") && _flags.Changed("timeout"));

    private bool AwaitsRollout => Waits && rules is not { ReturnsEarly: true };

    public static TimeSpan? TimeoutOf(FlagSet flags) => flags.Duration("timeout") is { Ticks: > 0 } limit ? limit : null;

    /// <summary>Takes the steps up to the plan. No service changes.</summary>
    public static StackPlan Preview(IDeploymentSource source)
    {
        source.Read();
        source.Build();
        return source.Plan(DeploymentAttempt.First);
    }

    /// <summary>Takes all steps, and returns the plan that was committed.</summary>
    public StackPlan Run(IDeploymentSource source)
    {
        source.Read();

        // The turn is taken before the builds, so that a slow build of an older version cannot replace a newer one.
        _turn = source.TakeTurn();
        source.Build();

        var attempt = DeploymentAttempt.First;
        Committed? committed = null;
        while (committed is null)
        {
            try
            {
                var plan = source.Plan(attempt);
                Confirm(plan, attempt);
                var sender = Deliver(plan);
                committed = Commit(plan, sender);
            }
            catch (EngineException error) when (error.Code == ErrorCode.PlanOutdated)
            {
                attempt = attempt.Next(error);
            }
        }

        Watch(committed);
        return committed.Plan;
    }

    /// <summary>Returns if the plan may be carried out now. It is outdated if another deployment had to be waited for.</summary>
    private void Confirm(StackPlan plan, DeploymentAttempt attempt)
    {
        if (attempt.IsOverLimit)
        {
            throw new CliException($"other commands keep changing the stack {plan.Stack}, so no service was changed: deploy again");
        }

        plan.RefuseErrors();
        plan.StartKept?.Invoke();
        MixedVolumeChoice.Send(invocation, plan.Stack);
        if (_turn is null)
        {
            return;
        }

        // A rollback has no steps that would name its services, so it has checked its turn while it was planned.
        var changed = plan.ServiceSteps.Where(step => !step.IsUnchanged).Select(step => step.Name).Distinct().ToList();
        if (plan.Rollback is null && _turn.Await(changed, AwaitsRollout, timeout))
        {
            throw StackTurn.Busy(plan.Stack);
        }
    }

    /// <summary>Sends what the services need: files, data, networks, secrets and configs.</summary>
    private StepSender Deliver(StackPlan plan)
    {
        var sender = new StepSender(invocation, plan);
        plan.Delivery?.Prepare();

        // Without a turn, the commit sends these in the plan's order, which begins with the removal of services.
        if (_turn is not null)
        {
            sender.Send(plan.Steps.Where(step => !step.IsService));
        }

        return sender;
    }

    /// <summary>Hands all services to the leader in one request. Where it cannot record that, they are sent one by one.</summary>
    private Committed Commit(StackPlan plan, StepSender sender)
    {
        if (_turn is null)
        {
            sender.Send(plan.Steps);
            return new(plan, sender, Answer: null);
        }

        if (plan.Rollback is { } rollback)
        {
            return new(plan, sender, Send(rollback, plan, _turn));
        }

        var request = sender.RequestForServices() with { WaitFor = StackTurn.WaitFor(AwaitsRollout) };
        try
        {
            var answer = Send(request, plan, _turn);
            plan.ServiceSteps.ForEach(sender.Warn);
            return new(plan, sender, answer);
        }
        catch (EngineException error)
            when (error.Status == 413 && plan.Delivery?.CopiesVolumes != true && request.RecreateNetworks.Count == 0)
        {
            invocation.Error.WriteLine($"warning: sending the services one by one, without a record: {error.Message}");
            sender.Send(plan.ServiceSteps);
            return new(plan, sender, Answer: null);
        }
        catch (EngineException error) when (error.Code != ErrorCode.PlanOutdated)
        {
            throw new CliException($"failed to deploy the services: {CommandRunner.Describe(error)}\nDeploying again goes on from here.");
        }
    }

    /// <summary>Reports what the leader has done, and waits for the outcome. Throws unless the services have converged.</summary>
    private void Watch(Committed committed)
    {
        var (plan, sender, answer) = committed;
        if (answer is not null)
        {
            Report(plan, answer);
        }

        if (!Waits)
        {
            return;
        }

        var start = _context.Time.GetTimestamp();
        var left = timeout - (_turn?.Waited ?? TimeSpan.Zero);
        if (answer is null)
        {
            StackProgress.Wait(_context, plan.Stack, sender.ServiceIds, sender.ChangedIds, _flags.IsSet("quiet"), left, rules: rules);
        }
        else
        {
            DeploymentWatch.Wait(invocation, plan.Stack, answer, left, rules);
        }

        if (AwaitsRollout)
        {
            ImageCopyProgress.Wait(_context, plan.ServiceSpecs, left - _context.Time.GetElapsedTime(start));
        }

        if (plan.ServiceSpecs.Any(spec => spec.EndpointSpec?.Ports is { Count: > 0 }))
        {
            ClosedPortWarnings.Write(_context, new(plan.Stack));
        }

        if (plan.Rollback is { Confirms: true })
        {
            _turn!.ConfirmRollback(answer!.Number);
        }
    }

    private static CommitAnswer Send(CommitRequest request, StackPlan plan, StackTurn turn) =>
        plan.Delivery?.Commit(request, turn, plan.RecreatedNetworks.SelectMany(network => network.Users)) ?? turn.Commit(request);

    private void Report(StackPlan plan, CommitAnswer answer)
    {
        if (plan.Rollback is not null)
        {
            invocation.Out.WriteLine($"Returning {plan.Stack} to deployment {answer.RollbackTo}");
            _context.Flush();
        }

        var hasLines = rules is not null && _context.OutputIsTerminal && !_flags.IsSet("quiet");
        DeploymentWatch.Report(invocation, answer, onlyRemovals: hasLines);
    }

    /// <summary>A plan that was carried out. It has no answer if <paramref name="Sender"/> has sent the services one by one.</summary>
    private sealed record Committed(StackPlan Plan, StepSender Sender, CommitAnswer? Answer);
}
