using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Dns.Linux;

/// <summary>
/// Serves any number of addresses in any number of network namespaces. One thread takes turns at the sockets, 32 datagrams or one connection at a time, so that
/// none starves another; what a handler answers at once allocates nothing. Thread-safe.
/// </summary>
public sealed class NamespaceDnsServer : IAsyncDisposable
{
    private static readonly TimeSpan s_acceptPause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<ulong, DnsListener> _listeners = [];
    private readonly Lock _lock = new();
    private readonly Epoll _epoll = new();

    /// <summary>Always readable: watching it wakes the thread.</summary>
    private readonly FileDescriptor _wake = new FileDescriptor(eventfd(1, EFD_CLOEXEC)).OrThrow("eventfd");
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PendingWork _pending = new();
    private readonly DnsResponder _responder;
    private readonly DnsTcpConnections _connections;
    private readonly Lazy<Task> _closing;
    private DnsExchange _exchange;
    private ulong _lastKey;
    private volatile bool _isStopping;

    private NamespaceDnsServer(DnsResponder responder)
    {
        (_responder, _connections, _exchange, _closing) = (responder, new(responder), responder.Rent(), new(CloseAsync));
        new Thread(Run) { Name = "dns", IsBackground = true }.Start();
    }

    /// <summary>Starts the thread. <see cref="DnsServerOptions.MaxTcpConnections"/> counts for all listeners together.</summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public static NamespaceDnsServer Start(DnsServerOptions? options = null) => new(new DnsResponder(options));

    /// <summary>Binds as <see cref="DnsSockets.Open"/> does, and serves from now on. All who ask at a loopback address of another namespace are one client.</summary>
    public DnsListener Listen(NetworkNamespace? ns, IPEndPoint endPoint, IDnsHandler handler)
    {
        ObjectDisposedException.ThrowIf(_isStopping, this);
        return Listen(DnsSockets.Open(ns, endPoint), handler, ns is not null && IPAddress.IsLoopback(endPoint.Address));
    }

    /// <summary>Serves sockets that are bound already.</summary>
    /// <param name="sockets">Owned from now on.</param>
    /// <param name="handler">Not disposed by the server.</param>
    /// <param name="isOneClient">
    /// Handlers see an address of 100::/64 (RFC 6666) that stands for this listener, in place of the sender's: fair shares go by address, and every namespace has all of 127.0.0.0/8.
    /// </param>
    public DnsListener Listen(DnsSockets sockets, IDnsHandler handler, bool isOneClient)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isStopping, this);
            var listener = new DnsListener(this, _lastKey += 2, sockets, handler, isOneClient);
            _listeners[listener.Key] = listener;
            _epoll.Add(sockets.Udp, EPOLLIN, listener.Key);
            _epoll.Add(sockets.Tcp, EPOLLIN, listener.Key + 1);
            return listener;
        }
    }

    /// <summary>Leaves further datagrams and connections to another process that has the same sockets. Those that were taken are still answered.</summary>
    public Task StopReceivingAsync()
    {
        lock (_lock)
        {
            if (!_isStopping)
            {
                _isStopping = true;
                _epoll.Add(_wake, EPOLLIN, 0);
            }
        }

        return _stopped.Task;
    }

    /// <summary>Disposes all listeners, and waits for their handlers.</summary>
    public ValueTask DisposeAsync() => new(_closing.Value);

    internal void Remove(DnsListener listener)
    {
        lock (_lock)
        {
            if (_listeners.TryRemove(listener.Key, out _))
            {
                _epoll.Remove(listener.Sockets.Udp);
                _epoll.Remove(listener.Sockets.Tcp);
                _connections.Close(listener.Handler);
            }
        }
    }

    private async Task CloseAsync()
    {
        await StopReceivingAsync().ConfigureAwait(false);
        foreach (var listener in _listeners.Values)
        {
            listener.Dispose();
        }

        await _connections.DisposeAsync().ConfigureAwait(false);
        await _pending.DrainAsync().ConfigureAwait(false);
        _epoll.Dispose();
        _wake.Dispose();
    }

    private void Run()
    {
        using var batch = new DatagramBatch();
        Span<ulong> keys = stackalloc ulong[64];
        while (!_isStopping)
        {
            foreach (var key in keys[.._epoll.Wait(keys, -1)])
            {
                if (key % 2 == 1)
                {
                    Accept(key - 1);
                }
                else if (_listeners.TryGetValue(key, out var listener))
                {
                    Receive(listener, batch);
                }
            }
        }

        _stopped.SetResult();
    }

    private void Receive(DnsListener listener, DatagramBatch batch)
    {
        try
        {
            using BorrowedFd socket = new(listener.Sockets.Udp);
            for (int i = 0, count = batch.Receive(socket); i < count; i++)
            {
                var sender = DnsSockets.PeerOf(batch.Sender(i));
                var token = listener.Pending.Count < _responder.Options.MaxPendingQuestions ? listener.Closed : new CancellationToken(canceled: true);
                var answer = _responder.RespondAsync(batch.Query(i), new(listener.Client ?? sender.Address, sender.Port), DnsTransport.Udp, listener.Handler, _exchange, token);
                if (answer.IsCompletedSuccessfully)
                {
                    batch.Answer(i, answer.Result.Span);
                    continue;
                }

                _ = SendLaterAsync(answer, listener, batch.Sender(i).ToArray(), batch.Source(i).ToArray(), _exchange);
                _exchange = _responder.Rent();
            }

            batch.Send(socket);
        }
        catch (ObjectDisposedException)
        {
            // Closed since its event.
        }
    }

    private async Task SendLaterAsync(
        ValueTask<ReadOnlyMemory<byte>> answer, DnsListener listener, byte[] client, byte[] source, DnsExchange exchange)
    {
        _pending.Begin();
        listener.Pending.Begin();
        try
        {
            DatagramBatch.SendOne(listener.Sockets.Udp, (await answer.ConfigureAwait(false)).Span, client, source);
        }
        catch (ObjectDisposedException)
        {
            // Closed meanwhile.
        }
        finally
        {
            _responder.Return(exchange);
            listener.Pending.End();
            _pending.End();
        }
    }

    private unsafe void Accept(ulong key)
    {
        lock (_lock)
        {
            if (!_listeners.TryGetValue(key, out var listener))
            {
                return;
            }

            if (accept4(listener.Sockets.Tcp.Number, null, null, SOCK_CLOEXEC) is >= 0 and var accepted)
            {
                _connections.Serve(new Socket(new SafeSocketHandle(accepted, ownsHandle: true)), listener.Handler, listener.Client);
            }
            else if (errno != EAGAIN && errno != ECONNABORTED)
            {
                // Out of descriptors the same connection would fail again at once.
                DnsTelemetry.Dropped("socket");
                _epoll.Remove(listener.Sockets.Tcp);
                _ = AcceptLaterAsync(key);
            }
        }
    }

    private async Task AcceptLaterAsync(ulong key)
    {
        await Task.Delay(s_acceptPause, _responder.Options.Time).ConfigureAwait(false);
        lock (_lock)
        {
            if (_listeners.TryGetValue(key, out var listener))
            {
                _epoll.Add(listener.Sockets.Tcp, EPOLLIN, key + 1);
            }
        }
    }
}
