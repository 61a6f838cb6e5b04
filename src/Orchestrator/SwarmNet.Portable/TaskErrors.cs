namespace SwarmNet.Protocol;

/// <summary>The texts in a task's error that clients recognize.</summary>
internal static class TaskErrors
{
    /// <summary>The error of an overdue task. Managers and clients of other releases match on it.</summary>
    public const string Overdue = "has not passed its first health check, 3 minutes after its retries ran out";

    /// <summary>The start of the error of a task that waits for its predecessor's end.</summary>
    public const string Stopping = "waiting for the stop of ";

    /// <summary>The start of the error of a task that waits for the network of another service.</summary>
    public const string AwaitsNetwork = "waiting for the network of ";

    /// <summary>The start of the error of a task that was stopped together with the owner of its network.</summary>
    public const string LostNetwork = "stopped because the network of ";

    private static readonly string[] s_execFailures = ["exec: \"", "open executable", "executable file not found", "exec format error"];

    /// <summary>Whether a task's program is missing or may not be run. No wait for another service cures that.</summary>
    public static bool CannotExecute(string error) => error.Contains("starting container failed", StringComparison.Ordinal)
        && Array.Exists(s_execFailures, words => error.Contains(words, StringComparison.OrdinalIgnoreCase));
}
