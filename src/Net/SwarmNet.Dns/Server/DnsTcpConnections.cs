using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Dns;

/// <summary>
/// The TCP half of a server, for connections that were accepted elsewhere (RFC 7766). A newcomer is never refused: when all places are taken, the client that has
/// most loses one, so that nobody can use them up by being silent. Thread-safe.
/// </summary>
public sealed class DnsTcpConnections(DnsResponder responder) : IAsyncDisposable
{
    /// <summary>By client, which is an address as one handler sees it: all namespaces ask from the same loopback address.</summary>
    private readonly Dictionary<(IDnsHandler Handler, UInt128 Address), HashSet<DnsTcpConnection>> _open = [];
    private readonly PendingWork _running = new();
    private int _count;
    private Task? _closing;

    /// <summary>Takes over a connected socket, and answers on it until it ends. A client address that is given counts in place of the real one.</summary>
    public void Serve(Socket socket, IDnsHandler handler, UInt128? clientAddress = null)
    {
        lock (_open)
        {
            if (_closing is not null || Peer(socket) is not { } client)
            {
                socket.Dispose();
                return;
            }

            if (_count == responder.Options.MaxTcpConnections)
            {
                DnsTelemetry.Dropped("tcp_limit");
                End(_open.Values.MaxBy(own => (own.Count, -own.Min(one => one.LastUse)))!.MinBy(one => one.LastUse)!);
            }

            var connection = new DnsTcpConnection(socket, client with { Address = clientAddress ?? client.Address }, handler, responder);
            _open.TryAdd(connection.Owner, []);
            _open[connection.Owner].Add(connection);
            _count++;
            _running.Begin();
            _ = Task.Run(() => RunAsync(connection));
        }
    }

    /// <summary>Ends the connections that one handler serves.</summary>
    public void Close(IDnsHandler handler)
    {
        lock (_open)
        {
            _open.Where(own => own.Key.Handler == handler).SelectMany(own => own.Value).ToList().ForEach(End);
        }
    }

    /// <summary>Ends all connections, and waits for their handlers.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_open)
        {
            _open.Values.SelectMany(own => own).ToList().ForEach(End);
            return new(_closing ??= _running.DrainAsync());
        }
    }

    private static DnsPeer? Peer(Socket socket)
    {
        try
        {
            socket.NoDelay = true;
            return socket.RemoteEndPoint is IPEndPoint client ? DnsPeer.From(client) : null;
        }
        catch (SocketException)
        {
            return null; // reset already
        }
    }

    private async Task RunAsync(DnsTcpConnection connection)
    {
        await connection.RunAsync().ConfigureAwait(false);
        lock (_open)
        {
            End(connection);
        }

        connection.Dispose();
        _running.End();
    }

    private void End(DnsTcpConnection connection)
    {
        if (_open.TryGetValue(connection.Owner, out var own) && own.Remove(connection))
        {
            _count--;
            _ = own.Count == 0 && _open.Remove(connection.Owner);
            connection.Abort();
        }
    }
}
