using System.Net.Sockets;
using System.Runtime.InteropServices;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.RemoteAccess;

/// <summary>A tunnel as its user has it: one of a pair of sockets, so that it behaves as a connection to the node's own socket does.</summary>
internal sealed class TunnelStream : NetworkStream
{
    private readonly CancellationTokenSource _closed = new();
    private int _isDisposed;

    private TunnelStream(Socket near, Socket far)
        : base(near, ownsSocket: true) => (FarEnd, Closed) = (new NetworkStream(far, ownsSocket: true), _closed.Token);

    /// <summary>The other socket, for the node's call.</summary>
    public NetworkStream FarEnd { get; }

    /// <summary>Cancelled on disposal, which the other socket cannot tell from a closed half.</summary>
    public CancellationToken Closed { get; }

    /// <summary>Completed by the one call that carries it.</summary>
    public TaskCompletionSource Claimed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static unsafe TunnelStream Create()
    {
        var ends = stackalloc int[2];
        return socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0
            ? new TunnelStream(new Socket(new SafeSocketHandle(ends[0], ownsHandle: true)), new Socket(new SafeSocketHandle(ends[1], ownsHandle: true)))
            : throw new IOException($"socketpair: {Marshal.GetPInvokeErrorMessage(errno)}");
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _closed.Cancel();
            _closed.Dispose();
            FarEnd.Dispose();
        }

        base.Dispose(disposing);
    }
}
