using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>
/// A member's port. Each connection has a thread that sleeps in the socket itself: a message then wakes one thread, where the runtime's way wakes
/// the one that polls and two of the pool. A cluster has a few members, and each makes three connections.
/// </summary>
internal sealed class MemberListener : IAsyncDisposable
{
    /// <summary>Connections that have not greeted yet; one more closes the oldest, so strangers that say nothing keep no member out.</summary>
    public const int MaxStrangers = 32;

    private const int MaxConnections = 512;

    private readonly Socket _socket;
    private readonly RaftClusterOptions _options;
    private readonly ILogger _logger;
    private readonly Action<Stream, byte[]> _serve;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _accepting;

    // Under the lock of the first.
    private readonly Dictionary<Socket, Task> _connections = [];
    private readonly List<Socket> _strangers = [];

    /// <summary><paramref name="serve"/> gets each authenticated stream with its greeting, and may block until that ends.</summary>
    /// <exception cref="RaftException">The port cannot be had.</exception>
    public MemberListener(RaftClusterOptions options, ILogger logger, Action<Stream, byte[]> serve)
    {
        (_options, _logger, _serve) = (options, logger, serve);
        EndPoint address = MemberAddress.Parse(options.Address);
        IPEndPoint local = options.Listen ?? address as IPEndPoint
            ?? new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, ((DnsEndPoint)address).Port);
        _socket = new Socket(local.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (local.Address.Equals(IPAddress.IPv6Any))
            {
                _socket.DualMode = true;
            }

            _socket.Bind(local);
            _socket.Listen();
        }
        catch (SocketException exception)
        {
            _socket.Dispose();
            throw new RaftException($"Nothing can listen at {local}: {exception.Message}. Choose a free port on an address of this host.", exception);
        }

        _accepting = Task.Run(AcceptAsync);
    }

    /// <summary>Closes the port and all connections, and waits for their threads.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
        _socket.Dispose();
        Task threads;
        lock (_connections)
        {
            foreach (Socket socket in _connections.Keys)
            {
                Interrupt(socket);
            }

            threads = Task.WhenAll(_connections.Values);
        }

        await threads.ConfigureAwait(false);
    }

    private static void Interrupt(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // It has ended.
        }

        // Elsewhere a shutdown need not wake the thread that sleeps in the socket.
        if (!OperatingSystem.IsLinux())
        {
            socket.Dispose();
        }
    }

    private async Task AcceptAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                Admit(await _socket.AcceptAsync(_stopping.Token).ConfigureAwait(false));
            }
            catch (Exception exception) when (exception is SocketException or OperationCanceledException)
            {
                // Out of descriptors, for example; or the stop.
                await Task.Delay(_options.TickInterval, _options.TimeProvider, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void Admit(Socket socket)
    {
        TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_connections)
        {
            if (_connections.Count >= MaxConnections)
            {
                socket.Dispose();
                return;
            }

            if (_strangers.Count == MaxStrangers)
            {
                Interrupt(_strangers[0]);
                _strangers.RemoveAt(0);
            }

            _strangers.Add(socket);
            _connections.Add(socket, ended.Task);
        }

        new Thread(() => Run(socket, ended)) { IsBackground = true, Name = "raft-peer" }.Start();
    }

    private void Run(Socket socket, TaskCompletionSource ended)
    {
        EndPoint? peer = null;
        try
        {
            using CancellationTokenSource timeout = new(MemberAddress.ConnectTimeout, _options.TimeProvider);
            using CancellationTokenRegistration deadline = timeout.Token.Register(() => Interrupt(socket));
            peer = socket.RemoteEndPoint;
            MemberAddress.Tune(socket);
            using Stream stream = _options.Certificates.Accept(new NetworkStream(socket));
            byte[] greeting = new byte[Frame.GreetingBytes];
            stream.ReadExactly(greeting);
            deadline.Unregister();
            lock (_connections)
            {
                _strangers.Remove(socket);
            }

            _serve(stream, greeting);
        }
        catch (Exception exception)
        {
            // Whatever the other end has done: this connection ends, and nothing else.
            ClusterLog.ConnectionEnded(_logger, _options.Address, peer, exception.Message);
        }

        lock (_connections)
        {
            _strangers.Remove(socket);
            _connections.Remove(socket);
        }

        socket.Dispose();
        ended.SetResult();
    }
}
