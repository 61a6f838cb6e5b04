namespace SwarmNet.Protocol;

/// <summary>How much of what a node says of a task is stored and passed on. Nodes keep to it, managers see to it.</summary>
public static class TaskStatusLimits
{
    /// <summary>Longest error or message, in UTF-16 units; the rest is cut off and an ellipsis says so. A stock engine's longest are a few hundred.</summary>
    public const int MaxText = 4096;

    /// <summary>Largest status, in bytes: with some 10,000 ports.</summary>
    public const int MaxBytes = 256 << 10;

    /// <summary>Most lines of a task's log, and of its health check's output: the last ones.</summary>
    public const int MaxLines = 10;

    /// <summary>Longest such line, in UTF-16 units.</summary>
    public const int MaxLine = 300;

    /// <summary>Most ports in each list of <see cref="TaskListeners"/> that count.</summary>
    public const int MaxListeners = 32;

    /// <summary>A copy that keeps to the limits.</summary>
    public static TaskDetails Limited(this TaskDetails details) => new()
    {
        OutOfMemory = details.OutOfMemory,
        BelowMemoryLimit = details.BelowMemoryLimit,
        LogLines = { details.LogLines.TakeLast(MaxLines).Select(line => Cut(line, MaxLine)) },
        HealthLines = { details.HealthLines.TakeLast(MaxLines).Select(line => Cut(line, MaxLine)) },
        Obstacle = Cut(details.Obstacle),
        Step = details.Step,
        StepPath = Cut(details.StepPath),
    };

    /// <summary>The status itself when it keeps to the limits; else a copy that does, without its ports when the texts are not what is too long.</summary>
    public static TaskStatus Limited(this TaskStatus status)
    {
        if (status.Details is null && status.CalculateSize() <= MaxText)
        {
            return status;
        }

        var limited = status.Clone();
        (limited.Err, limited.Message, limited.Details) = (Cut(status.Err), Cut(status.Message), status.Details?.Limited());
        if (limited.Container is { ContainerId.Length: > MaxText } container)
        {
            container.ContainerId = "";
        }

        return limited.CalculateSize() <= MaxBytes ? limited : new TaskStatus
        {
            Timestamp = limited.Timestamp,
            State = limited.State,
            Err = limited.Err,
            Message = limited.Message,
            Container = limited.Container is { } process ? new ContainerStatus { ContainerId = process.ContainerId, Pid = process.Pid, ExitCode = process.ExitCode } : null,
        };
    }

    /// <summary>At most <paramref name="max"/> UTF-16 units of the text; an ellipsis stands for the rest.</summary>
    public static string Cut(string text, int max = MaxText) =>
        text.Length <= max ? text : text[..(char.IsHighSurrogate(text[max - 2]) ? max - 2 : max - 1)] + "…";
}
