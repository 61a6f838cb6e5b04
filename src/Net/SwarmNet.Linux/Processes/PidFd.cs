using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// A process held by a pidfd: signals cannot hit another process that got the same number later, and its end can be awaited whether
/// or not it is our child (Linux 5.4). Thread-safe.
/// </summary>
[SupportedOSPlatform("linux")]
public sealed class PidFd : IDisposable
{
    private readonly FileDescriptor _fd;
    private readonly Lazy<Task<ProcessExit>> _exit;

    private PidFd(int pid, FileDescriptor fd)
    {
        Pid = pid;
        _fd = fd;
        _exit = new Lazy<Task<ProcessExit>>(() => ProcessWatcher.Shared.WaitAsync(_fd));
    }

    /// <summary>The process number, as the caller's pid namespace counts.</summary>
    public int Pid { get; }

    /// <summary>The descriptor, owned by this object.</summary>
    public FileDescriptor Descriptor => _fd;

    /// <summary>Whether it has ended, reaped or not: the descriptor is readable then (pidfd_open(2)). Does not wait.</summary>
    public unsafe bool HasExited
    {
        get
        {
            Tmds.Linux.pollfd asked = new() { fd = _fd.Number, events = POLLIN };
            return poll_with_errno(&asked, 1, 0) == 1;
        }
    }

    /// <summary>Opens the process; throws <see cref="LinuxException"/> with ESRCH when there is none.</summary>
    public static PidFd Open(int pid) => new(pid, new FileDescriptor(pidfd_open(pid, 0)).OrThrow($"pidfd_open {pid}"));

    /// <summary>As <see cref="Open"/>; null when there is no such process.</summary>
    public static PidFd? TryOpen(int pid)
    {
        var fd = new FileDescriptor(pidfd_open(pid, 0));

        // The id of a thread is refused with EINVAL or ENOENT, depending on the kernel.
        return fd.IsInvalid && LinuxException.LastErrno is Errno.ESRCH or Errno.EINVAL or Errno.ENOENT
            ? null
            : new PidFd(pid, fd.OrThrow($"pidfd_open {pid}"));
    }

    /// <summary>Sends a signal (<c>SIGTERM</c> …; 0 only probes); false when the process has ended already.</summary>
    public unsafe bool SendSignal(int signal)
    {
        using BorrowedFd process = new(_fd);
        if (pidfd_send_signal(process, signal, null, 0) == 0)
        {
            return true;
        }

        return LinuxException.LastErrno == Errno.ESRCH
            ? false
            : throw new LinuxException($"send signal {signal} to process {Pid}", LinuxException.LastErrno);
    }

    /// <summary>A copy of one of its descriptors (Linux 5.6), with the right to trace it; null when it has ended, has no such descriptor, or must not be traced.</summary>
    public FileDescriptor? TryCopyDescriptor(int number)
    {
        using BorrowedFd process = new(_fd);
        return pidfd_getfd(process, number, 0) is >= 0 and var copy ? new FileDescriptor(copy) : null;
    }

    /// <summary>
    /// Completes when the process has ended. A child (also one adopted by PR_SET_CHILD_SUBREAPER) is reaped by the first call, and its
    /// status is in the result; of other processes only the end is known. Cancelling ends this wait, not the process.
    /// </summary>
    public Task<ProcessExit> WaitForExitAsync(CancellationToken cancellationToken = default) => _exit.Value.WaitAsync(cancellationToken);

    /// <summary>Lets go of the process; a wait that was begun still completes.</summary>
    public void Dispose() => _fd.Dispose();
}
