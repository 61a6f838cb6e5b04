using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Brings a large file to the disk while it is written, and keeps it from pushing a database out of the page cache.</summary>
internal static class WriteBehind
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(100);

    public static void Run(Stream output, Action write)
    {
        if (output is not FileStream { CanSeek: true, SafeFileHandle: var file, Name: var name })
        {
            write();
            return;
        }

        using var written = new ManualResetEventSlim();
        var flushing = OwnThread.RunAsync(() => FlushUntil(file, name, written));
        try
        {
            write();
        }
        finally
        {
            written.Set();
            Task.WaitAny(flushing);
        }

        // The kernel reports a failed write only once, so the file's last sync would not.
        flushing.GetAwaiter().GetResult();
    }

    private static void FlushUntil(SafeFileHandle file, string name, ManualResetEventSlim written)
    {
        while (!written.Wait(s_period))
        {
            DiskSync.FlushAndEvict(file, name);
        }
    }
}
