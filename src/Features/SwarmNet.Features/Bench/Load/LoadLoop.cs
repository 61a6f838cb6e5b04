using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Tmds.Linux;

namespace SwarmNet.Features.Bench.Load;

/// <summary>One thread's part of a sample. The constructor allocates all that <see cref="Run"/> needs.</summary>
internal sealed class LoadLoop
{
    private const int DnsHeaderSize = 12;

    private readonly LoadOrder _order;
    private readonly SocketAddress _address;
    private readonly byte[] _message;
    private readonly byte[] _buffer = new byte[LoadWire.BulkSize];
    private long _deadline;
    private volatile int _streamFd = -1;

    public LoadLoop(LoadOrder order)
    {
        _order = order;
        var port = order is { Test: LoadTest.Udp, UdpPort: > 0 } ? order.UdpPort : order.Port;
        _address = new IPEndPoint(IPAddress.Parse(order.Address), port).Serialize();
        _message = order.Test switch
        {
            LoadTest.Dns => Query(order.Name),
            _ when IsBulk => LoadWire.Hello(order.Key, LoadWire.Discard),
            _ => LoadWire.Hello(order.Key, LoadWire.Echo, order.Size),
        };
        Latency = order.Test is LoadTest.RequestResponse or LoadTest.Dns ? new LatencyHistogram() : null;

        // Links that compress would flatter zeros.
        Random.Shared.NextBytes(_buffer);
    }

    public LatencyHistogram? Latency { get; }

    /// <summary>A timestamp of <see cref="Stopwatch"/>, as is <see cref="Ended"/>.</summary>
    public long Started { get; private set; }

    public long Ended { get; private set; }

    /// <summary>Of a stream that has ended.</summary>
    public (uint Segments, uint Retransmissions, uint Mtu) TcpInfo { get; private set; }

    /// <summary>The bytes that the server has received of a stream that has ended.</summary>
    public long Received { get; private set; }

    /// <summary>Another thread may ask while a stream runs. The answer means nothing once that has ended.</summary>
    public (long Bytes, double RoundTrip) Delivery => _streamFd < 0 ? default : new LoadSocket(_streamFd).ReadDelivery();

    private bool IsBulk => _order.Test is LoadTest.Stream or LoadTest.Streams;

    /// <summary>Returns the bytes that the server received, the exchanges completed, or the datagrams sent.</summary>
    /// <exception cref="IOException">The server failed or went away.</exception>
    public long Run(CancellationToken cancellationToken)
    {
        long units = 0;
        if (_order.Test == LoadTest.Connect)
        {
            Begin();
            do
            {
                using var connection = LoadSocket.Connect(_address, SocketType.Stream);
                Exchange(connection);
                units++;
            }
            while (Continues(cancellationToken));
            return units;
        }

        using var socket = LoadSocket.Connect(_address, _order.Test is LoadTest.Udp or LoadTest.Dns ? SocketType.Dgram : SocketType.Stream);
        Begin();
        return IsBulk ? Stream(socket, cancellationToken)
            : _order.Test == LoadTest.Udp ? FloodWhenFull(socket, cancellationToken)
            : RoundTrips(socket, cancellationToken);
    }

    /// <summary>A query for the A records of a name.</summary>
    private static byte[] Query(string name) =>
    [
        0, 0, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0,
        .. name.Split('.').SelectMany(label => Encoding.ASCII.GetBytes(label).Prepend((byte)label.Length)),
        0, 0, 1, 0, 1,
    ];

    private static void Check(string call, int result)
    {
        if (result <= 0)
        {
            throw LoadSocket.Unexpected(call, result);
        }
    }

    private void Begin()
    {
        Ended = Started = Stopwatch.GetTimestamp();
        _deadline = Started + (long)(_order.Seconds * Stopwatch.Frequency);
    }

    private bool Continues(CancellationToken cancellationToken) =>
        (Ended = Stopwatch.GetTimestamp()) < _deadline && !cancellationToken.IsCancellationRequested;

    private void Exchange(LoadSocket socket)
    {
        Check("send", socket.Send(_message));
        Check("receive", socket.Fill(_buffer.AsSpan(0, _message.Length)));
    }

    private void Resolve(LoadSocket socket, ushort id)
    {
        BinaryPrimitives.WriteUInt16BigEndian(_message, id);
        Check("send", socket.Send(_message));
        var length = socket.Receive(_buffer);
        Check("receive", length);
        if (length < DnsHeaderSize || BinaryPrimitives.ReadUInt16BigEndian(_buffer) != id
            || BinaryPrimitives.ReadUInt16BigEndian(_buffer.AsSpan(6)) == 0)
        {
            throw new IOException($"the resolver has no address for {_order.Name}");
        }
    }

    private long RoundTrips(LoadSocket socket, CancellationToken cancellationToken)
    {
        var isDns = _order.Test == LoadTest.Dns;
        for (long count = 1; ; count++)
        {
            var sent = Ended;
            if (isDns)
            {
                Resolve(socket, (ushort)count);
            }
            else
            {
                Exchange(socket);
            }

            var continues = Continues(cancellationToken);
            Latency!.Add((long)((Ended - sent) * (1e9 / Stopwatch.Frequency)));
            if (!continues)
            {
                return count;
            }
        }
    }

    private long Stream(LoadSocket socket, CancellationToken cancellationToken)
    {
        _streamFd = socket.Fd;
        Check("send", socket.Send(_message));
        do
        {
            Check("send", socket.Send(_buffer));
        }
        while (Continues(cancellationToken));

        // Bytes count when they have arrived, not when a buffer has taken them.
        socket.EndSending();
        Check("receive", socket.Fill(_buffer.AsSpan(0, LoadWire.MessageSize)));
        Ended = Stopwatch.GetTimestamp();
        TcpInfo = socket.ReadTcpInfo();
        return Received = BinaryPrimitives.ReadInt64BigEndian(_buffer);
    }

    /// <summary>Datagrams with a wrong key, which no server counts, first use up a shaper's burst and fill its queue.</summary>
    private long FloodWhenFull(LoadSocket socket, CancellationToken cancellationToken)
    {
        _deadline = Math.Min(_deadline, Started + (long)(LoadTest.MaxSettleSeconds * Stopwatch.Frequency));
        _message[0] ^= 1;
        Flood(socket, cancellationToken);
        _message[0] ^= 1;
        Begin();
        return Flood(socket, cancellationToken);
    }

    private long Flood(LoadSocket socket, CancellationToken cancellationToken)
    {
        long count = 0;
        do
        {
            // A datagram that a full queue on this host drops is lost like any other.
            if (socket.Send(_message) is var result && result != -LibC.ENOBUFS)
            {
                Check("send", result);
            }

            count++;
        }
        while (Continues(cancellationToken));
        return count;
    }
}
