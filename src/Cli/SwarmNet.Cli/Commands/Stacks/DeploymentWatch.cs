using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Follows the leader's record of one deployment. Services that have converged may be those of a later one.</summary>
internal sealed class DeploymentWatch(CliContext context, string stack, long number)
{
    // The leader and this client do not find a task stable at the same moment.
    private static readonly TimeSpan s_lag = TimeSpan.FromSeconds(10);

    private ListedDeployment? _record;
    private long? _convergedAt;

    /// <summary>Another command has changed the services, so they no longer tell anything about this deployment.</summary>
    public bool IsReplaced { get; private set; }

    /// <summary>The leader is about to store an outcome, or returns the services after one of them has rolled back.</summary>
    public bool IsConcluding => _record?.Concluding == true;

    /// <summary>The leader has stored the success, and nothing that the services do afterwards changes it.</summary>
    public bool HasSucceeded => Outcome == "succeeded";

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
        var watch = new DeploymentWatch(invocation.Context, stack, answer.Number);
        StackProgress.Wait(
            invocation.Context, stack, steps.ConvertAll(step => step.Id), changed, invocation.Flags.IsSet("quiet"), timeout, watch, rules);
    }

    public void Poll()
    {
        var records = context.Client.Call(DeploymentCalls.List, stack);
        _record = records.Find(record => record.Number == number);
        IsReplaced = _record is null || records[^1].Number != number || Outcome is "superseded" or "removed";
    }

    /// <summary>A service's verdict, with the leader's stored judgement in place of the client's where they differ.</summary>
    public Verdict Overrule(Verdict own)
    {
        if (HasSucceeded)
        {
            return own.Standing == Standing.Done ? own : own with { Standing = Standing.Done, Text = AsDone(own), IsOver = false };
        }

        var member = _record?.Services.Find(one => one.Name == own.Name);
        return member is { Fault: "ReturnedWithOther", Message: { } message } && own.Standing != Standing.Moving
            ? own with { Standing = Standing.Failed, Text = message }
            : own;

        static string AsDone(Verdict verdict) =>
            verdict.IsVerifying ? verdict.Text.Replace("verifying", "running", StringComparison.Ordinal) : "deployed";
    }

    /// <summary>Asked while all services have converged: whether the record has nothing more to add.</summary>
    public bool IsSettled()
    {
        _convergedAt = _record?.Moving == true ? null : _convergedAt ?? context.Time.GetTimestamp();
        return HasSucceeded || (_convergedAt is { } at && context.Time.GetElapsedTime(at) >= s_lag);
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
            throw new CliException(string.Join('\n', [$"deployment {number} of stack {stack} {failure}", .. Mixed, pointer]));
        }

        _record!.Warnings?.ForEach(warning => context.Error.WriteLine($"warning: service {warning}"));
    }

    private static List<PlanStep> StepsOf(CommitAnswer answer) =>
        answer.Steps.ConvertAll(step => new PlanStep("service", step.Name) { Id = step.ID, Action = step.Action });
}
