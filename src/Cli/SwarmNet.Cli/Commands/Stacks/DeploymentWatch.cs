using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Follows the leader's record of one deployment. Services that have converged may be those of a later one.</summary>
internal sealed class DeploymentWatch(CliContext context, string stack, CommitAnswer answer)
{
    private readonly long _number = answer.Number;
    private ListedDeployment? _record;

    /// <summary>Another command has changed the services, so they no longer tell anything about this deployment.</summary>
    public bool IsReplaced { get; private set; }

    /// <summary>Whether the record decides. One that had ended before the command says nothing about the services now.</summary>
    public bool Decides => answer.HadEnded != true && _record is not null && !IsReplaced;

    /// <summary>The leader has stored the outcome, and has nothing more to add.</summary>
    public bool HasEnded => Outcome != "running" && _record?.Concluding != true;

    /// <summary>The lines that name the services which are left on different releases, and the ways out.</summary>
    public IEnumerable<string> Mixed => _record?.Mixed?.Split('\n') ?? [];

    private string Outcome => _record?.Outcome ?? "";

    /// <summary>Prints what the leader has done with each service.</summary>
    public static void Report(Invocation invocation, CommitAnswer answer, bool onlyRemovals = false)
    {
        answer.Notes.ForEach(invocation.Error.WriteLine);
        foreach (var step in StepsOf(answer).Where(step => !onlyRemovals || step.IsRemoval))
        {
            invocation.Out.WriteLine(step.Description);
        }

        invocation.Context.Flush();
    }

    /// <summary>Waits for the deployment of the leader's answer, and throws unless its version has served.</summary>
    public static void Wait(Invocation invocation, string stack, CommitAnswer answer, TimeSpan? timeout, WaitRules? rules = null)
    {
        var steps = StepsOf(answer).FindAll(step => !step.IsRemoval);
        var changed = steps.FindAll(step => !step.IsUnchanged).ConvertAll(step => step.Id);
        var watch = new DeploymentWatch(invocation.Context, stack, answer);
        StackProgress.Wait(
            invocation.Context, stack, steps.ConvertAll(step => step.Id), changed, invocation.Flags.IsSet("quiet"), timeout, watch, rules);
    }

    public void Poll()
    {
        var records = context.Client.Call(DeploymentCalls.List, stack);
        _record = records.Find(record => record.Number == _number);
        IsReplaced = _record is null || records[^1].Number != _number || Outcome is "superseded" or "removed";
    }

    /// <summary>A service's verdict by the record. Until that has one, what the client sees is only shown as progress.</summary>
    public Verdict Overrule(Verdict seen)
    {
        if (_record?.Services.Find(member => member.Name == seen.Name) is { Fault: { } fault, Message: var message })
        {
            var text = fault == "FailedForGood" ? $"failed for good: {message}" : message ?? fault;
            return !HasEnded && seen.Standing == Standing.Moving ? seen : seen with { Standing = Standing.Failed, Text = text };
        }

        if (!HasEnded || seen.Standing == Standing.Done)
        {
            return seen.Standing == Standing.Failed ? seen with { Standing = Standing.Stalled } : seen;
        }

        var done = seen.IsVerifying ? seen.Text.Replace("verifying", "running", StringComparison.Ordinal) : "deployed";
        return seen with { Standing = Standing.Done, Text = done, IsOver = false };
    }

    /// <summary>Prints the leader's warnings, or throws if the deployment has not succeeded.</summary>
    public void Conclude()
    {
        var failure = Outcome switch
        {
            "succeeded" => null,
            "failed" => $"has failed: {_record!.Message}",
            "removed" => "has ended: the stack was removed",
            "" => "is no longer on record: later deployments have overtaken it",
            _ => $"did not finish: {_record!.Message}",
        };
        if (failure is not null)
        {
            var pointer = $"See `{context.ProgramName} stack history {stack}`.";
            throw new CliException(string.Join('\n', [$"deployment {_number} of stack {stack} {failure}", .. Mixed, pointer]));
        }

        _record!.Warnings?.ForEach(warning => context.Error.WriteLine($"warning: service {warning}"));
    }

    private static List<PlanStep> StepsOf(CommitAnswer answer) =>
        answer.Steps.ConvertAll(step => new PlanStep("service", step.Name) { Id = step.ID, Action = step.Action });
}
