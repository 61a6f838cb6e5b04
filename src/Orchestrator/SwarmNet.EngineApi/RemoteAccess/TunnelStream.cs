using System.Net.Sockets;
using System.Runtime.InteropServices;
using static Tmds.Linux.LibC;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>A tunnel as its user has it: one of a pair of sockets, so that it behaves as a connection to the node's own socket does.</summary>
/// <remarks>A tunnel that is cut closes its socket as one that has ended does, so reading tells the two apart.</remarks>
internal sealed class TunnelStream : NetworkStream
{
    private readonly CancellationTokenSource _closed = new();
    private volatile bool _hasEnded;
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

    /// <summary>The node has closed its half, after all that it had to send.</summary>
    public void NoteEnd() => _hasEnded = true;

    /// <exception cref="IOException">The tunnel was cut before the node had closed its half.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            var count = await base.ReadAsync(buffer, cancellationToken);
            return count > 0 || buffer.IsEmpty || _hasEnded ? count : throw new IOException("the connection to the node broke");
        }
        catch (IOException) when (_hasEnded)
        {
            // A socket that is closed with unread input gives its peer all output, and then a reset.
            return 0;
        }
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
