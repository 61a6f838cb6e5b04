using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Gives a backup up whose reader hangs, because its snapshots hold back the standby copies, or its services are paused.</summary>
internal static class StalledReader
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs a step that writes to <paramref name="output"/>, and abandons it if one write takes too long.</summary>
    public static void Guard(TimeProvider time, HashedStream output, Action write)
    {
        var writing = OwnThread.RunAsync(write);
        var (count, since) = (output.Count, time.GetTimestamp());
        while (Task.WaitAny([writing], s_interval) < 0)
        {
            if (output.Count != count || !output.IsWriting)
            {
                (count, since) = (output.Count, time.GetTimestamp());
            }
            else if (time.GetElapsedTime(since) > s_limit)
            {
                throw new CliException($"the archive's reader has taken nothing for {s_limit.TotalMinutes} minutes: check it and its disk");
            }
        }

        writing.GetAwaiter().GetResult();
    }
}
