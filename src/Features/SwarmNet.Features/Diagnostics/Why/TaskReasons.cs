using SwarmNet.Manager.History;
using SwarmNet.Manager.Orchestrators;
using Activity = SwarmNet.Protocol.TaskDetails.Types.Activity;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>Why tasks do not run, or have not for long. Those with the same cause share a reason.</summary>
internal sealed class TaskReasons(StoreView view, PlacementReasons placement, NetworkReasons networks, DateTimeOffset now)
{
    // After so long a step is stuck; a task that replaced failed ones has recovered; its predecessor is of no interest.
    private static readonly TimeSpan s_slow = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_recovered = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_forgotten = TimeSpan.FromDays(1);

    // As long as the alert SwarmServiceOutOfMemory fires.
    private static readonly TimeSpan s_recentKill = TimeSpan.FromMinutes(10);

    /// <summary>For tasks of one service. <paramref name="told"/>: a failure whose evidence and remedy are on the page already.</summary>
    public IEnumerable<Reason> Of(IReadOnlyList<SwarmTask> tasks, TaskFailure? told = null)
    {
        var open = tasks.Where(task => !task.IsFinished() && task.DesiredState <= TaskState.Complete).ToList();
        var unstoppable = tasks.Where(task => task.Status is { State: TaskState.Running, Details.Obstacle.Length: > 0 });
        return
        [
            .. open.Where(task => task.Status.State < TaskState.Assigned && task.Status.Err.Length > 0)
                .GroupBy(task => (task.Status.State, task.Status.Err, task.SpecVersion.Index())).SelectMany(group => Waiting([.. group])),
            .. tasks.Select(EndOf).OfType<End>().GroupBy(end => (end.Failure.State, end.Failure.Err, end.IsOver)).Select(group => Ended([.. group], told)),
            .. tasks.Where(task => task.DesiredState == TaskState.Shutdown && task.Status.State != TaskState.Complete && !RestartRules.ShouldRestart(task) && IsLastOfSlot(task))
                .GroupBy(task => task.Spec.Restart).Select(group => GivenUp([.. group])),
            .. open.Union(unstoppable).Where(task => task.Status.State >= TaskState.Assigned).OrderBy(task => task.StateTime())
                .GroupBy(task => (task.Status.State, task.Status.Details?.Obstacle, task.Status.Details?.Step, IsHeard(task),
                    task.Status.Details?.HealthLines.Count > 0))
                .Select(group => UnderWay([.. group])).OfType<Reason>(),
            .. OomKills(open),
        ];
    }

    /// <summary>Why the swarm has told a task to stop, as far as the store still shows it; nothing for other tasks.</summary>
    public IEnumerable<Reason> Stopped(SwarmTask task)
    {
        if (task.DesiredState <= TaskState.Complete || task.HasEndedByItself())
        {
            return [];
        }

        var (node, name) = (view.Nodes.Get(task.NodeId), Wording.NodeName(view, task.NodeId));
        var cause = view.Services.Get(task.ServiceId) is not { } service ? "its service or container was removed"
            : task.NodeId.Length > 0 && node is null ? "its node was removed"
            : task.Lineage?.WasStopped == true || service.IsStopped() ? "its service was stopped"
            : service.Runs is { } runs && runs.Running?.Iteration != task.JobIteration.Index() ? "its run is over"
            : task.DesiredState == TaskState.Remove ? "its service was scaled down"
            : view.Tasks.Get(task.Lineage?.MovedFrom ?? "") is { Lineage.Move.Failure: { Length: > 0 } failure } ? $"the move that brought it was given up: {failure}"
            : node?.Outages.Any(outage => outage.DownAt.ToDateTimeOffset() is var at && at >= task.CreatedAt() && (!task.IsFinished() || at <= task.StateTime())) == true ? $"{name} went down"
            : DirtyCheck.IsDirty(service, task, node) ? "its service has another specification now"
            : node.IsDrained() ? $"{name} is drained"
            : task.IsMoving() ? "it was moved to another node"
            : "an update or a change of its node, which has been undone since";
        return [new(Subject([task]), $"was told to stop: {cause}") { IsNote = true }];
    }

    private List<Reason> Waiting(List<SwarmTask> tasks)
    {
        var (task, subject, error) = (tasks[0], Subject(tasks), tasks[0].Status.Err);
        if (task.Status.State == TaskState.New)
        {
            // A remedy may follow, which the network's own reason has too.
            var lack = error.Split(": ")[0];
            var causes = view.Networks.All.Where(network => $"{lack} ".Contains($"network {network.Spec.Annotations.Name} ", StringComparison.Ordinal))
                .SelectMany(networks.Of).Where(reason => !reason.IsNote).ToList();
            return causes.Count > 0 ? [new(subject, lack), .. causes] : [new(subject, error,
                "free the resource that it asks for, or choose another port, address or network")];
        }

        if (ServiceDependency.FromReason(error) is { } awaited)
        {
            var first = view.Services.FindByName(awaited.Service) is null ? $"create {awaited.Service}" : $"see `swarm why {awaited.Service}`";
            return [new(subject, error, $"{first}, or start without it ({Wording.Update(task, $"--label-rm {ServiceDependency.Label}")})")];
        }

        var held = ExplainingFeature.Collect(view, feature => feature.ExplainPending(view, subject, task, placement, now)).ToList();
        if (held.Count > 0)
        {
            return held;
        }

        var nodes = task.NodeId.Length == 0 ? view.Nodes.All : tasks.Select(bound => view.Nodes.Get(bound.NodeId)).OfType<Node>();
        return placement.Of(subject, task, nodes) is { Count: > 0 } refusals ? refusals : [new(subject, error,
            "run this command again: no placement rule blocks the task any more")];
    }

    /// <summary>The task's own end, or that of the one that it replaces.</summary>
    private End? EndOf(SwarmTask task)
    {
        if (task.HasEndedByItself())
        {
            var isDone = task.Status.State == TaskState.Complete && !RestartRules.ShouldRestart(task);
            return isDone ? null : new End(task, TaskFailures.Of(task), TaskFailures.InARow(task), IsPeriodic(task.Status.State));
        }

        if (task.DesiredState > TaskState.Complete || task.Lineage?.LastFailure is not { } failure)
        {
            return null;
        }

        var life = now - task.Lineage.RunningSince?.ToDateTimeOffset();
        var isOver = life >= s_recovered || (life is not null && task.Lineage.Failures == 1) || IsPeriodic(failure.State);
        return life >= s_forgotten ? null : new End(task, view.Tasks.Get(failure.TaskId) is { } ended ? TaskFailures.Of(ended) : failure, task.Lineage.Failures, isOver);

        // A long restart delay is how people run something every hour.
        bool IsPeriodic(TaskState state) => state == TaskState.Complete && RestartRules.Delay(task.Spec) >= TimeSpan.FromMinutes(1);
    }

    private Reason Ended(List<End> ends, TaskFailure? told)
    {
        var last = ends.MaxBy(end => end.Failure.At)!;
        var reason = FailureReason.Of(view, Subject(ends.Select(end => end.Task)), Wording.ServiceOf(last.Task), last.Failure, now);
        if (told?.Err == last.Failure.Err && (told.TaskId == last.Failure.TaskId || Equals(told.Details, last.Failure.Details)))
        {
            reason = new Reason(reason.Subject, reason.Text);
        }

        var count = ends.Max(end => end.InARow);
        return reason with { Text = reason.Text + (count > 1 ? $"; {count} tasks in a row have ended" : ""), IsNote = last.IsOver };
    }

    private IEnumerable<Reason> OomKills(List<SwarmTask> open)
    {
        var hit = open.FindAll(task => now - task.Status.OomKills?.LastAt?.ToDateTimeOffset() < s_forgotten);
        if (hit.MaxBy(task => task.Status.OomKills.LastAt) is { } last)
        {
            // A worker chooses its counts, so the sum must not overflow.
            var count = hit.Sum(task => Math.Clamp(task.Status.OomKills.Count, 1, int.MaxValue));
            var reason = FailureReason.OfOomKills(view, Subject(hit), last, count, now);
            yield return reason with { IsNote = now - last.Status.OomKills.LastAt.ToDateTimeOffset() >= s_recentKill };
        }
    }

    private Reason GivenUp(List<SwarmTask> tasks)
    {
        var policy = tasks[0].Spec.Restart;
        var rule = policy.Condition == RestartPolicy.Types.Condition.RestartOnNone ? "its restart condition is none" : $"the limit of --restart-max-attempts {policy.MaxAttempts} is reached";
        return new(Subject(tasks), $"is not restarted: {rule}", $"once the cause is fixed, run {Wording.Update(tasks[0], "--force")}");
    }

    /// <summary>For tasks in one state, the oldest first.</summary>
    private Reason? UnderWay(List<SwarmTask> tasks)
    {
        var (task, node, age) = (tasks[0], Wording.NodeName(view, tasks[0].NodeId), now - tasks[0].StateTime());
        var volumes = $"check the disks of {node}, and the servers and plugins behind the task's volumes";
        var health = $"see `swarm service logs {task.Id}`, and the health check's interval and start period";
        var owner = NetworkSharing.OwnerOf(task.Spec.Container);
        return task.Status switch
        {
            _ when view.Nodes.Get(task.NodeId) is var silent && OutageGrace.Keeps(silent, task) => new(
                Subject(tasks),
                $"has data on {node}, which is down, and goes on undisturbed only if that is back within "
                    + Wording.Span(OutageGrace.EndOf(silent)!.Value - now),
                $"wait, or see `swarm why {node}` for the cause and `swarm why {Wording.ServiceOf(task)}` for what follows"),
            _ when !IsHeard(task) => new(Subject(tasks), $"was {Wording.Of(task.Status.State)} when {node} last reported", $"see `swarm why {node}`"),
            { Details: { Step: Activity.Health, Obstacle: { Length: > 0 } overdue } } =>
                new(Subject(tasks), $"{overdue}; it keeps running, and {RequestsOf(task)}", health) { Lines = HealthLinesOf(task) },
            { State: TaskState.Starting, Details: { Step: Activity.Health, HealthLines.Count: > 0 } } =>
                new(Subject(tasks), $"starting for {Wording.Span(age)}: its health check fails; it {RequestsOf(task)}", health)
                {
                    Lines = HealthLinesOf(task),
                    IsNote = age < task.Spec.Container?.Healthcheck?.StartPeriod?.ToTimeSpan(),
                },
            { Details: { Step: Activity.NetworkOwner } details } =>
                new(Subject(tasks), $"is {details.Obstacle}", $"see `swarm why {owner}`"),
            { Details: { Step: Activity.Tunnel } details } => new(
                Subject(tasks),
                $"is {details.Obstacle}",
                $"see `swarm service logs {owner}`; to run it without a tunnel, take the project down and up again"),
            { Details.Obstacle: { Length: > 0 } obstacle } => new(Subject(tasks),
                $"{obstacle}; {node} has been retrying for {Wording.Span(age)}", $"fix that on {node}, and the task continues"),
            { State: TaskState.Running } => null,
            { State: TaskState.Ready } when task.DesiredState == TaskState.Ready
                && tasks.SelectMany(one => ExplainingFeature.Collect(view, feature => feature.ExplainWait(view, one, now))).ToList()
                    is [var held, ..] all => held with { Subject = Wording.List(all.Select(one => one.Subject).Distinct()) },
            { State: TaskState.Ready } when task.DesiredState == TaskState.Ready => new(
                Subject(tasks),
                task.Lineage?.StartAfter?.ToDateTimeOffset() is { } due && due > now ? $"starts in {Wording.Span(due - now)}, after its restart delay" : "starts when the task before it has stopped")
            { IsNote = true },
            { Details: { Step: Activity.BindSource, StepPath: var path } } => new(
                Subject(tasks),
                $"{Wording.Of(task.Status.State)} for {Wording.Span(age)}: {node} gets no answer from the bind mount's source {path}",
                $"bring back the disk or the server behind that path{WithoutMount(task, path)}"),
            { Details.Step: Activity.Pull } => Step("pulls the image", $"try to pull the image on {node}"),
            { Details.Step: Activity.Create } => Step("creates the container and fills its volumes", volumes),
            { Details.Step: Activity.Network } => Step("sets up its networks and their policy", "see `swarm doctor`"),
            { Details.Step: Activity.Start } => Step("mounts its volumes and starts the container", volumes),
            { Details.Step: Activity.Health } => Step("waits for its health check to pass", health),
            { State: TaskState.Preparing } => Step("prepares its image, mounts and networks", $"see the daemon's log on {node}"),
            { State: TaskState.Starting } => Step("starts the container, or waits for its health check to pass", health),
            _ => Step("has yet to take the next step", $"check the daemon and the free disk space on {node}"),
        };

        Reason Step(string what, string remedy) =>
            new(Subject(tasks),
                $"{Wording.Of(task.Status.State)} for {Wording.Span(age)}: {node} {what}", age < s_slow ? "" : remedy)
            { IsNote = age < s_slow };
    }

    private static List<string> HealthLinesOf(SwarmTask task) =>
        [.. task.Status.Details.HealthLines.Select(line => "health check: " + line)];

    /// <summary>Who reaches a task that is not healthy yet.</summary>
    private static string RequestsOf(SwarmTask task)
    {
        if (ReplicaNames.IsAlwaysReached(task.Spec))
        {
            return $"gets requests all the same, because of {Grammar.Labels.KnownLabels.Reachable}=always";
        }

        return ReplicaNames.IsReachedEarly(task)
            ? "is reached only from its own networks until it passes"
            : "gets no requests until it passes";
    }

    private static string WithoutMount(SwarmTask task, string source) =>
        task.Spec.Container?.Mounts.FirstOrDefault(mount => mount.Source == source) is { } mount
            ? $", or start without it ({Wording.Update(task, $"--mount-rm {Wording.Quoted(mount.Target)}")})"
            : "";

    private bool IsHeard(SwarmTask task) => view.Nodes.Get(task.NodeId)?.Status?.State == NodeState.Ready;

    private bool IsLastOfSlot(SwarmTask task) =>
        Slot.Of(SlotKey.Of(task), view.TasksOfSlot(SlotKey.Of(task)).Where(other => Equals(other.JobIteration, task.JobIteration)).DefaultIfEmpty(task)).Newest.Id == task.Id;

    private string Subject(IEnumerable<SwarmTask> tasks) => Wording.List(tasks.Select(task => Wording.Name(view, task)));

    private sealed record End(SwarmTask Task, TaskFailure Failure, ulong InARow, bool IsOver);
}
