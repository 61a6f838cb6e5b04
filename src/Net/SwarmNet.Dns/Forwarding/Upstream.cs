using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>One server and the sockets to it. Used under the forwarder's lock, but for TCP.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Retired sockets close themselves, and the semaphore has no handle.")]
internal sealed class Upstream(IPEndPoint endPoint, ForwarderContext context)
{
    private const int MaxSockets = 256;
    private const int MaxConnections = 64;
    private const int ReportPauseMilliseconds = 60_000;

    private readonly List<UpstreamSocket> _open = [];
    private readonly SemaphoreSlim _connections = new(MaxConnections);
    private UpstreamSocket? _current;
    private bool _isReportedDown;
    private double _quietUntil;

    public IPEndPoint EndPoint => endPoint;

    public ServerHealth Health { get; } = new();

    /// <summary>Until then it is asked without EDNS.</summary>
    public double PlainUntil { get; set; }

    /// <summary>Null when there is no socket for it.</summary>
    public Attempt? Send(Flight flight, int index, bool hasEdns)
    {
        if (_current is not { IsSpent: false })
        {
            Retire();
            try
            {
                if (_open.Count < MaxSockets)
                {
                    _open.Add(_current = new UpstreamSocket(this, endPoint, context));
                }
            }
            catch (SocketException)
            {
                DnsTelemetry.Dropped("upstream_socket");
            }
        }

        return _open.Count == 0 ? null : (_current ?? _open[Random.Shared.Next(_open.Count)]).Send(flight, index, hasEdns);
    }

    public void Closed(UpstreamSocket socket) => _open.Remove(socket);

    /// <summary>Lets all sockets close when nobody waits on them.</summary>
    public void Retire()
    {
        _current?.Retire();
        _current = null;
    }

    /// <summary>Logs a change of health.</summary>
    public void Report(double now)
    {
        if (_isReportedDown && !Health.IsDown)
        {
            _isReportedDown = false;
            context.Options.Logger.ServerBack(endPoint);
        }
        else if (!_isReportedDown && Health.IsDown && now >= _quietUntil)
        {
            (_isReportedDown, _quietUntil) = (true, now + ReportPauseMilliseconds);
            context.Options.Logger.ServerDown(endPoint);
        }
    }

    /// <summary>Null for any failure.</summary>
    public async Task<StoredAnswer?> AskOverTcpAsync(UpstreamQuery query, CancellationToken cancellationToken)
    {
        try
        {
            await _connections.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                var response = await ExchangeAsync(query.Message, cancellationToken).ConfigureAwait(false);
                return query.IsAnsweredBy(response) ? StoredAnswer.Parse(response) : null;
            }
            finally
            {
                _connections.Release();
            }
        }
        catch (Exception error) when (error is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<byte[]> ExchangeAsync(byte[] query, CancellationToken cancellationToken)
    {
        ForwardingTelemetry.Sent("tcp");
        using var socket = context.Options.CreateSocket(endPoint, SocketType.Stream);
        await socket.ConnectAsync(endPoint, cancellationToken).ConfigureAwait(false);
        using var stream = new NetworkStream(socket);
        byte[] frame = [0, 0, .. query];
        WriteUInt16BigEndian(frame, (ushort)query.Length);
        await stream.WriteAsync(frame, cancellationToken).ConfigureAwait(false);
        await stream.ReadExactlyAsync(frame.AsMemory(0, 2), cancellationToken).ConfigureAwait(false);
        var response = new byte[ReadUInt16BigEndian(frame)];
        await stream.ReadExactlyAsync(response, cancellationToken).ConfigureAwait(false);
        return response;
    }
}
