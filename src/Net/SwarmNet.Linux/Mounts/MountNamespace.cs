using System.Runtime.ExceptionServices;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>A mount namespace that no process is in: what is mounted there is reached by descriptors alone, and is gone when this and they are closed.</summary>
[SupportedOSPlatform("linux")]
public sealed class MountNamespace : IDisposable
{
    private readonly FileDescriptor _handle;

    private MountNamespace(FileDescriptor handle) => _handle = handle;

    /// <summary>Makes one with the mounts of this process, and has <paramref name="mount"/> change it, on a thread of its own; blocks. Throws <see cref="LinuxException"/>.</summary>
    public static MountNamespace Create(Action mount)
    {
        FileDescriptor? made = null;
        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                made = Enter(mount);
            }
            catch (Exception e)
            {
                failure = ExceptionDispatchInfo.Capture(e);
            }
        })
        {
            IsBackground = true,
            Name = "mounts",
        };
        thread.Start();
        thread.Join();
        failure?.Throw();
        return new MountNamespace(made!);
    }

    /// <inheritdoc />
    public void Dispose() => _handle.Dispose();

    private static FileDescriptor Enter(Action mount)
    {
        using var home = FileDescriptor.Open("/proc/thread-self/ns/mnt", O_RDONLY);
        if (unshare(CLONE_NEWNS) != 0)
        {
            LinuxException.ThrowLast("make a mount namespace");
        }

        try
        {
            // What the host unmounts meanwhile must not stay in use here.
            MountTable.SetPropagation("/", MS_SLAVE);
            mount();
            return FileDescriptor.Open("/proc/thread-self/ns/mnt", O_RDONLY);
        }
        finally
        {
            // The thread ends in any case. But it would keep the mounts a little longer than their owner believes.
            _ = setns(home.Number, CLONE_NEWNS);
        }
    }
}
