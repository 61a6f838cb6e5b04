using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Cluster.Tests.Streams;

/// <summary>The network between a client and a port of a lab's host. It listens on loopback, and can be reset or silenced.</summary>
internal sealed class LinkProxy : IDisposable
{
    private const int BufferBytes = 32 << 10;

    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly ConcurrentDictionary<Socket, bool> _sockets = [];
    private readonly Func<Socket> _socketInHost;
    private readonly int _hostPort;
    private int _connections;
    private volatile Task _silence = Task.CompletedTask;

    public LinkProxy(Func<Socket> socketInHost, int hostPort)
    {
        (_socketInHost, _hostPort) = (socketInHost, hostPort);

        // With the kernel's megabytes of buffers, nothing would be under way when a process has ended.
        (_listener.ReceiveBufferSize, _listener.SendBufferSize) = (BufferBytes, BufferBytes);
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    public Task SilenceAsync(TimeSpan time) => _silence = Task.Delay(time);

    public void Reset()
    {
        foreach (var socket in _sockets.Keys)
        {
            socket.Close(timeout: 0);
        }
    }

    public void Dispose()
    {
        _listener.Dispose();
        Reset();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = CarryAsync(await _listener.AcceptAsync());
        }
    }

    private async Task CarryAsync(Socket client)
    {
        var host = _socketInHost();
        (_sockets[client], _sockets[host], host.ReceiveBufferSize) = (true, true, BufferBytes);
        try
        {
            // A manager takes only so many connections from one address.
            host.Bind(new IPEndPoint(new IPAddress([127, 0, 0, (byte)(1 + (Interlocked.Increment(ref _connections) % 8))]), 0));
            await host.ConnectAsync(IPAddress.Loopback, _hostPort);
            Task[] ways = [CopyAsync(client, host), CopyAsync(host, client)];
            await await Task.WhenAny(ways);
            await Task.WhenAll(ways);
            client.Dispose();
            host.Dispose();
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or IOException)
        {
            client.Close(timeout: 0);
            host.Close(timeout: 0);
        }

        _sockets.TryRemove(client, out _);
        _sockets.TryRemove(host, out _);
    }

    private async Task CopyAsync(Socket from, Socket to)
    {
        var buffer = new byte[BufferBytes];
        while (await from.ReceiveAsync(buffer) is > 0 and var count)
        {
            await _silence;
            await to.SendAsync(buffer.AsMemory(0, count));
        }

        to.Shutdown(SocketShutdown.Send);
    }
}
