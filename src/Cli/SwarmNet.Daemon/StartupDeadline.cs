namespace SwarmNet.Daemon;

/// <summary>
/// The limit of a daemon's whole start. Single waits have limits of their own; this one is for those that cannot have any, such as a read
/// from a disk that does not answer.
/// </summary>
internal static class StartupDeadline
{
    /// <summary>Below the unit's <c>TimeoutStartSec</c>, so that the log has the reason.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(280);

    /// <summary>Calls <paramref name="giveUp"/> with a message unless the result is disposed in time.</summary>
    public static IDisposable Start(DaemonOptions options, TimeProvider time, Action<string> giveUp) => time.CreateTimer(
        _ => giveUp(
            $"the daemon has not started within {Limit.TotalSeconds:0} s and exits; containers go on running. "
            + $"Check that the file systems of {options.DataRoot}, {options.ExecRoot} and the volumes answer, "
            + "then start it with --debug."),
        null,
        Limit,
        Timeout.InfiniteTimeSpan);

    /// <summary>Ends the process without disposing anything: that would wait for the step that hangs.</summary>
    public static void Exit(string message)
    {
        Console.Error.WriteLine(message);
        Environment.Exit(1);
    }
}
