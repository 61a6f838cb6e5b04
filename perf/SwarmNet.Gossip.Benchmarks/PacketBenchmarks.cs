using System.Net;
using BenchmarkDotNet.Attributes;
using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Benchmarks;

/// <summary>From a datagram to the datagrams that it causes, in a pool of eleven.</summary>
[MemoryDiagnoser]
public class PacketBenchmarks : ISwimTransport, IMessageDelegate
{
    private SwimCore _core = null!;
    private byte[] _ping = [];
    private byte[] _news = [];
    private byte[] _message = [];
    private long _sent;

    /// <summary>Encrypted and compressed.</summary>
    [Params(false, true)]
    public bool Sealed { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        GossipOptions options = new() { Name = "self", BindAddress = IPAddress.Loopback, Keyring = Sealed ? new(new byte[16]) : Keyring.Empty, Compress = Sealed, Messages = this };
        _core = new(new(options, new(options, new(1, 1)), this, new(1)));
        var buffer = new byte[MessageWriter.MaxBytes];
        CompoundWriter news = new(new byte[2000]);
        for (byte i = 65; i < 75; i++)
        {
            news.TryAdd(MessageWriter.Alive(buffer, new([i]) { Address = new(i, i), Incarnation = 1, ProtocolVersion = new(1, 5, 2) }));
        }

        (_ping, _news, _message) = (Seal(MessageWriter.Ping(buffer, 1, "self"u8)), Seal(news.Finish()), Seal([(byte)MessageType.User, .. new byte[200]]));
        KnownNews();
        if (_core.Context.Members.Count != 11 || MessagePassedOn() == 0 || PingToAck() == 0)
        {
            throw new InvalidOperationException("The packets were not handled.");
        }
    }

    [Benchmark]
    public long PingToAck() => Handle(_ping);

    [Benchmark]
    public long KnownNews() => Handle(_news);

    /// <summary>With all its transmissions, which ride on acks.</summary>
    [Benchmark]
    public long MessagePassedOn()
    {
        var sent = Handle(_message);
        while (_core.Outbox.Count > 0)
        {
            sent += PingToAck();
        }

        return sent;
    }

    public bool OnMessage(ReadOnlySpan<byte> message) => true;

    void ISwimTransport.Send(MemberAddress target, ReadOnlySpan<byte> packet) => _sent += packet.Length;

    void ISwimTransport.Exchange(MemberAddress target, ReadOnlyMemory<byte> request, Action<bool>? done) => throw new InvalidOperationException("No packet here causes a stream.");

    private long Handle(byte[] packet)
    {
        _sent = 0;
        _core.HandlePacket(packet, new(65, 65));
        return _sent;
    }

    private byte[] Seal(ReadOnlySpan<byte> message)
    {
        var packet = new byte[2000];
        return packet[..PacketCodec.Seal(message, _core.Context.Layers, hasCrc: true, packet)];
    }
}
