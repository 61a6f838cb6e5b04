using System.Runtime.InteropServices;
using Tmds.Linux;

namespace SwarmNet.Raft;

/// <summary>
/// One thread sleeps until any other rings; rings that find it awake count as one for its next wait. It is futex(2) alone: the runtime's events
/// spin before they sleep, or wake a thread while they hold a lock that it needs, and a write that is alone pays for each.
/// Other systems get a monitor in its place.
/// </summary>
internal sealed unsafe class Doorbell
{
    private const int Sleeping = -1;
    private const int Silent = 0;
    private const int Rung = 1;

    // linux/futex.h
    private const int FUTEX_WAIT_PRIVATE = 128;
    private const int FUTEX_WAKE_PRIVATE = 129;

    // asm/unistd.h
    private static readonly int s_futex = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 202,
        Architecture.Arm64 => 98,
        Architecture.Arm => 240,
        _ => -1,
    };

    // The kernel knows it by its address.
    private readonly int[] _state = GC.AllocateArray<int>(1, pinned: true);
    private readonly object _monitor = new();

    public void Ring()
    {
        if (Interlocked.Exchange(ref _state[0], Rung) == Sleeping)
        {
            Wake();
        }
    }

    public void Wait()
    {
        if (Interlocked.Decrement(ref _state[0]) == Silent)
        {
            return;
        }

        do
        {
            Sleep(Timeout.InfiniteTimeSpan);
        }
        while (Interlocked.CompareExchange(ref _state[0], Silent, Rung) != Rung);
    }

    /// <summary>Waits for at most so long, less than a second; a signal may end it earlier.</summary>
    public void Wait(TimeSpan limit)
    {
        if (Interlocked.Decrement(ref _state[0]) != Silent)
        {
            Sleep(limit);
            Interlocked.Exchange(ref _state[0], Silent);
        }
    }

    private void Wake()
    {
        if (HostSystem.HasLinuxCalls)
        {
            Futex(FUTEX_WAKE_PRIVATE, 1, null);
            return;
        }

        lock (_monitor)
        {
            Monitor.Pulse(_monitor);
        }
    }

    private void Sleep(TimeSpan limit)
    {
        if (HostSystem.HasLinuxCalls)
        {
            // struct timespec: seconds and nanoseconds.
            nint* timeout = stackalloc nint[] { 0, (nint)limit.TotalNanoseconds };
            Futex(FUTEX_WAIT_PRIVATE, Sleeping, limit == Timeout.InfiniteTimeSpan ? null : timeout);
            return;
        }

        lock (_monitor)
        {
            if (Volatile.Read(ref _state[0]) == Sleeping)
            {
                Monitor.Wait(_monitor, limit);
            }
        }
    }

    private void Futex(int operation, int value, void* timeout)
    {
        fixed (int* state = _state)
        {
            _ = LibC.syscall(s_futex, (void*)state, operation, value, timeout);
        }
    }
}
