namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>The end of a task and its remedy. Errors are known by their words: stock engines send nothing else.</summary>
internal static class FailureReason
{
    public static Reason Of(StoreView view, string subject, string service, TaskFailure failure, DateTimeOffset now)
    {
        var node = Wording.NodeName(view, failure.NodeId);
        var verb = failure.State switch { TaskState.Rejected => "was rejected", TaskState.Complete => "ended", TaskState.Orphaned => "was lost", _ => "failed" };
        var details = failure.Details ?? new TaskDetails();
        var error = failure.State == TaskState.Complete ? "exit code 0" : failure.Err.Length > 0 ? failure.Err : "its node gave no reason";
        var limit = details.OutOfMemory ? $" ({MemoryCause(failure)})" : "";
        var hasLogThere = failure is { Details: null, State: not TaskState.Rejected } && view.Tasks.Get(failure.TaskId) is not null
            && view.Nodes.Get(failure.NodeId)?.Status?.State == NodeState.Ready;
        var id = failure.TaskId[..Math.Min(12, failure.TaskId.Length)];

        // The cause comes first, because the dashboard and `top` show only the beginning.
        var text = $"{error}{limit}; task {id} {verb} on {node} {Wording.Span(now - failure.At.ToDateTimeOffset())} ago";
        return new(subject, text, Remedy(failure, service, node))
        {
            Lines = [.. details.LogLines, .. details.HealthLines.Select(line => "health check: " + line)],
            LogOf = hasLogThere ? failure.TaskId : "",
        };
    }

    /// <summary>For a task that runs on after the kernel has killed some of its processes.</summary>
    public static Reason OfOomKills(StoreView view, string subject, SwarmTask task, long count, DateTimeOffset now)
    {
        var (kills, node) = (task.Status.OomKills, Wording.NodeName(view, task.NodeId));
        var failure = new TaskFailure
        {
            MemoryLimitBytes = task.Spec.Resources?.Limits?.MemoryBytes ?? 0,
            Details = new() { OutOfMemory = true, BelowMemoryLimit = kills.BelowMemoryLimit },
        };
        var age = Wording.Span(now - kills.LastAt.ToDateTimeOffset());
        var text = $"out of memory ({MemoryCause(failure)}); it keeps running, but {count} of its processes "
            + $"{(count == 1 ? "was killed" : "were killed, the last")} on {node} {age} ago";
        return new(subject, text, Remedy(failure, Wording.ServiceOf(task), node));
    }

    private static string MemoryCause(TaskFailure failure)
    {
        if (failure.MemoryLimitBytes == 0)
        {
            return "it has no limit: the node ran out";
        }

        var limit = Wording.Bytes(failure.MemoryLimitBytes);
        return failure.Details.BelowMemoryLimit ? $"it was below its limit of {limit}: the node ran out" : $"its limit is {limit}";
    }

    private static string Remedy(TaskFailure failure, string service, string node)
    {
        return failure switch
        {
            { State: TaskState.Complete } => $"keep its process in the foreground; if it is meant to end, make it a job or run {Update("--restart-condition on-failure")}",
            { Details: { OutOfMemory: true, BelowMemoryLimit: false }, MemoryLimitBytes: > 0 } =>
                $"raise the limit ({Update("--limit-memory SIZE")}), or make it use less",
            { Details.OutOfMemory: true } =>
                $"reserve all that it needs, so that it gets a node with room and is killed last ({Update("--reserve-memory SIZE")})",
            _ when Says("unhealthy container") => $"fix what its health check tests; if it is only slow to start, run {Update("--health-start-period TIME")}",
            _ when Says("access denied") => $"check the image's name; for a private image run `swarm login`, then {Update("--with-registry-auth")}",
            _ when Says("no matching manifest", "exec format error") => $"build the image for the platform of {node}",
            _ when Says("manifest for") => $"push that tag, or name one that exists ({Update("--image IMAGE")})",
            _ when Says("answered 429") => $"log in for a higher rate limit (`swarm login`, then {Update("--with-registry-auth")}), or use a registry mirror",
            _ when Says("no space left") => $"free disk space on {node}; `swarm system df` there shows what uses the space",
            _ when Says("No such image", "could not be pulled") => $"check the image's name, and that {node} reaches and trusts its registry: try to pull it there",
            _ when Says("bind source path") => "constrain the service to the nodes that have the path, because a new folder on "
                + $"{node} would be empty; for a path of a Compose project, deploy with swarm up, which takes it along",
            _ when Says("already in use", "already allocated") => $"stop what holds the port or address on {node}, or choose another",
            _ when Says("no longer meets constraints") => $"restore the labels or resources of {node}, unless the move was intended",
            _ when Says("chdir") => "check its working directory: it must be a folder that the task's user may enter",
            _ when Says("executable file") || failure.ExitCode is 126 or 127 => "check its command and entrypoint: the program is missing from the image, or not executable",
            _ when Says("volume-failover") =>
                $"keep the quorum, and {node} in reach of it; a longer swarmnet.volume-failover bridges longer gaps",
            { ExitCode: 137 } => $"it received SIGKILL: check {node} for a reboot, a lack of memory, or a manual kill",
            { ExitCode: 255 } => $"check {node} for a reboot or a power cut; otherwise see `swarm service logs {service}`",
            _ when Says("non-zero exit") => $"fix what the program reports; `swarm service logs {service}` has more",
            _ => $"fix the cause that the error names, in the service or on {node}",
        };

        bool Says(params string[] phrases) => phrases.Any(phrase => failure.Err.Contains(phrase, StringComparison.OrdinalIgnoreCase));

        string Update(string flags) => Wording.Update(service, flags);
    }
}
