using Microsoft.Win32.SafeHandles;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Brings a large file to the disk while it is written, and keeps it from pushing a database out of the page cache.</summary>
internal static class WriteBehind
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(100);

    public static void Run(Stream output, Action write)
    {
        if (output is not FileStream { CanSeek: true, SafeFileHandle: var file })
        {
            write();
            return;
        }

        using var written = new ManualResetEventSlim();
        var flushing = OwnThread.RunAsync(() => FlushUntil(file, written));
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

    private static void FlushUntil(SafeFileHandle file, ManualResetEventSlim written)
    {
        while (!written.Wait(s_period))
        {
            RandomAccess.FlushToDisk(file);
            if (OperatingSystem.IsLinux())
            {
                LinuxFiles.Evict(file);
            }
        }
    }
}
