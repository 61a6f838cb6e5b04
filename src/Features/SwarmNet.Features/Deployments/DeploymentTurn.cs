using SwarmNet.Features.Dependencies;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Deployments;

/// <summary>What a deployment lets finish before it begins.</summary>
internal enum TurnWait
{
    /// <summary>Running migrations.</summary>
    Migrations,

    /// <summary>Running migrations, and an earlier deployment's rollout as long as that makes progress.</summary>
    Rollout,

    /// <summary>It overtakes both.</summary>
    Nothing,
}

/// <summary>A command's claim to deploy a stack. Nothing is stored for it, so a client that is gone holds nobody up. Pure.</summary>
/// <param name="Waits">What it lets finish.</param>
/// <param name="After">The number of the stack's latest deployment when the command began.</param>
/// <param name="RequestedAt">The leader's time at that moment.</param>
internal sealed record DeploymentTurn(TurnWait Waits, ulong After, DateTimeOffset RequestedAt)
{
    /// <summary>A rollout is stuck when none of its tasks has changed its state for this long.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(60);

    /// <summary>Whether a deployment is unfinished, and likely to finish by itself.</summary>
    public static bool IsMoving(StackState stack, DeploymentRecord record, DateTimeOffset now)
    {
        if (record.Outcome != Outcome.Running)
        {
            return record.IsReturning;
        }

        if (stack.Services.Exists(service => stack.IsMigration(service) && IsAtWork(stack, service)))
        {
            return true;
        }

        var startedAt = record.StartedAt.ToDateTimeOffset();
        var tasks = stack.Services.Where(service => service.Runs is null).SelectMany(service => stack.View.TasksOfService(service.Id))
            .Where(task => task.CreatedAt() >= startedAt).ToList();
        if (stack.Services.Exists(service => service.UpdateStatus?.UnplacedSince is not null) || tasks.Exists(IsInTrouble))
        {
            return false;
        }

        return now - tasks.Select(task => task.StateTime()).Append(startedAt).Max() < StuckAfter;
    }

    /// <summary>What the deployment must wait for, as the object of a sentence; null if it may begin.</summary>
    /// <param name="stack">The stack now.</param>
    /// <param name="changed">The names of the services that it would create, update or remove.</param>
    /// <param name="now">The leader's time.</param>
    /// <exception cref="ApiException">A command that began later has deployed one of those services.</exception>
    public string? Obstacle(StackState stack, IReadOnlyCollection<string> changed, DateTimeOffset now)
    {
        if (Waits == TurnWait.Nothing || changed.Count == 0)
        {
            return null;
        }

        // Of two commands that wait, either may be first to get its turn. The older version must not replace the newer.
        if (stack.Records.Find(record => record.Number > After && record.RequestedAt.ToDateTimeOffset() > RequestedAt
            && record.Services.Any(member => !member.IsBystander && changed.Contains(member.Spec.Annotations.Name))) is { } newer)
        {
            throw new ApiException(412, $"this command was overtaken by {Describe(newer)}, which began later");
        }

        var latest = new DeploymentJudge(stack, now).Latest();
        if (stack.Services.Find(service => MustFinish(service) && IsAtWork(stack, service)) is { } job)
        {
            var owner = latest is { Outcome: Outcome.Running } ? $" of {Describe(latest)}" : "";
            return $"the {(stack.IsMigration(job) ? "migration" : "job")} {job.Spec.Annotations.Name}{owner}";
        }

        return Waits == TurnWait.Rollout && latest is not null && IsMoving(stack, latest, now)
            ? $"the rollout of {Describe(latest)}"
            : null;

        bool MustFinish(Service service) => stack.IsMigration(service)
            || (service is { JobStatus: not null, Runs: null } && changed.Contains(service.Spec.Annotations.Name));
    }

    /// <summary>The pause or restore that the deployment must wait for. It can overtake only a pause.</summary>
    public string? Hold(StackState stack, string? ownPause = null, bool ignoresPause = false)
    {
        var passed = ignoresPause || Waits == TurnWait.Nothing ? StackPause.Of(stack.View, stack.Name)?.Id : ownPause;
        return StackHolds.Obstacle(stack.View, stack.Name, passed);
    }

    public static string Describe(DeploymentRecord record) => $"deployment {record.Number} by {record.Author}";

    // A job that keeps failing may always have an attempt running, and the next deployment is its fix.
    private static bool IsAtWork(StackState stack, Service job) =>
        Migrations.RunningTasks(stack.View, job).Any(task => task.Lineage is not { Failures: >= SlotJudge.ManyFailures });

    private static bool IsInTrouble(SwarmTask task) => task.Lineage is { Failures: > 0 }
        || (task is { IsGated: false, DesiredState: TaskState.Running or TaskState.Complete } && task.Status.Err.Length > 0);
}
