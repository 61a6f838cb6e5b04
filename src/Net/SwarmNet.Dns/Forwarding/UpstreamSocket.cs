using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace SwarmNet.Dns;

/// <summary>
/// A UDP socket on a port that the system draws. It is connected, so that only its server is heard and ICMP errors arrive. Used under the forwarder's lock.
/// </summary>
internal sealed class UpstreamSocket : IDisposable
{
    public const int MaxDatagramBytes = 4096;

    /// <summary>So many full answers fit into Linux's default receive buffer, if they all come at once.</summary>
    private const int MaxQueries = 64;
    private const int MaxAgeMilliseconds = 1000;
    private const int MaxAwaited = 4096;

    private readonly Dictionary<ushort, Attempt> _attempts = [];
    private readonly Upstream _server;
    private readonly ForwarderContext _context;
    private readonly Socket _socket;
    private readonly double _opened;
    private int _sent;
    private int _awaited;
    private bool _isRetired;
    private bool _isClosed;

    /// <exception cref="SocketException">No route, or no descriptor.</exception>
    public UpstreamSocket(Upstream server, IPEndPoint endPoint, ForwarderContext context)
    {
        (_server, _context, _opened) = (server, context, context.Now);
        _socket = context.Options.CreateSocket(endPoint, SocketType.Dgram);
        try
        {
            _socket.Connect(endPoint);
            _socket.Blocking = false;

            // Windows' default of 64 KiB has no room for all answers.
            if (OperatingSystem.IsWindows())
            {
                _socket.ReceiveBufferSize = MaxQueries * MaxDatagramBytes;
            }
        }
        catch (SocketException)
        {
            _socket.Dispose();
            throw;
        }

        context.Run(ReceiveAsync);
    }

    public bool IsSpent => _isClosed || _sent >= MaxQueries || _context.Now - _opened >= MaxAgeMilliseconds;

    /// <summary>Null when too many ids are taken. Errors reach the flight later, from another thread.</summary>
    public Attempt? Send(Flight flight, int server, bool hasEdns)
    {
        if (_awaited == MaxAwaited)
        {
            return null;
        }

        ushort id;
        do
        {
            id = (ushort)RandomNumberGenerator.GetInt32(1 << 16);
        }
        while (_attempts.ContainsKey(id));

        var query = new UpstreamQuery(flight.Question, id, hasEdns, _context.Options.RandomizeCase, _context.Writer);
        var attempt = _attempts[id] = new Attempt(this, server, query, _context.Now) { Flight = flight };
        (_sent, _awaited) = (_sent + 1, _awaited + 1);
        ForwardingTelemetry.Sent("udp");
        _socket.Send(query.Message, SocketFlags.None, out var error);
        if (error is not (SocketError.Success or SocketError.WouldBlock or SocketError.NoBufferSpaceAvailable))
        {
            Dispose();
        }

        return attempt;
    }

    /// <summary>Once for each attempt, when its flight is over. A late answer is still recognised: it shows that the server is back.</summary>
    public void Release(Attempt attempt)
    {
        attempt.Flight = null;
        if (_sent > MaxQueries && _attempts.GetValueOrDefault(attempt.Query.Id) == attempt)
        {
            _attempts.Remove(attempt.Query.Id);
        }

        if (--_awaited == 0 && _isRetired)
        {
            Dispose();
        }
    }

    /// <summary>Closes as soon as nobody waits.</summary>
    public void Retire()
    {
        _isRetired = true;
        if (_awaited == 0)
        {
            Dispose();
        }
    }

    public void Dispose()
    {
        _isClosed = true;
        _server.Closed(this);
        _socket.Dispose();
    }

    private async Task ReceiveAsync()
    {
        var buffer = new byte[MaxDatagramBytes];
        try
        {
            while (!_isClosed)
            {
                var length = await _socket.ReceiveAsync(buffer.AsMemory()).ConfigureAwait(false);
                Received(buffer.AsSpan(0, length));
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // Closed, or the server cannot be reached, which holds for all who wait here.
        }

        lock (_context.Lock)
        {
            Dispose();
            _attempts.Values.ToList().ForEach(attempt => attempt.Flight?.Replied(attempt, null));
        }
    }

    private void Received(ReadOnlySpan<byte> message)
    {
        lock (_context.Lock)
        {
            if (!_attempts.TryGetValue(new DnsReader(message).Header.Id, out var attempt) || !attempt.Query.IsAnsweredBy(message))
            {
                DnsTelemetry.Dropped("upstream_mismatch");
                return;
            }

            _attempts.Remove(attempt.Query.Id);
            _server.Health.Heard(attempt.SentAt, _context.Now);
            attempt.Flight?.Received(attempt, message);
        }
    }
}
