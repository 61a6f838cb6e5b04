using System.Net;
using System.Text;
using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests.Swim;

/// <summary>The core of m0, whose peers m1, m2, ... are played by the test.</summary>
internal sealed class LoneCore : ISwimTransport
{
    public LoneCore(int members, Func<GossipOptions, GossipOptions>? configure = null)
    {
        GossipOptions options = new() { Name = "m0", BindAddress = IPAddress.Loopback };
        options = configure?.Invoke(options) ?? options;
        MemberTable table = new(options, Peer(0).Address);
        Enumerable.Range(1, members - 1).ToList().ForEach(number => table.Set(Peer(number)));
        Core = new(new(options, table, this, new(TestSeed.Next())));
        Core.Context.Delegates.Changed += Events.Add;
    }

    public SwimCore Core { get; }

    public List<MemberEvent> Events { get; } = [];

    public List<(MessageType Type, int To, uint SeqNo, double At)> Sent { get; } = [];

    public List<MessageType> Exchanges { get; } = [];

    /// <summary>What peers answer to a message at once; by default an ack to each ping.</summary>
    public Func<MessageType, MessageType?> Answer { get; set; } = type => type == MessageType.Ping ? MessageType.Ack : null;

    public uint AckDigest { get; set; }

    public double Now => Core.Context.Now.TotalSeconds;

    public static byte[] Buffer => new byte[MessageWriter.MaxBytes];

    public Member? this[int number] => Core.Context.Members.Find(Peer(number).Key);

    public static Member Peer(int number, uint incarnation = 1) =>
        new(Encoding.UTF8.GetBytes($"m{number}")) { Address = new((UInt128)number, 7946), Incarnation = incarnation, ProtocolVersion = new(1, 5, 2) };

    public void Hear(ReadOnlySpan<byte> message) => Core.HandlePacket(message, Peer(1).Address);

    public void Hear(MemberState state, Member member, int from = 2) => Hear(state == MemberState.Alive ? MessageWriter.Alive(Buffer, member)
        : MessageWriter.Accusation(Buffer, state == MemberState.Suspect ? MessageType.Suspect : MessageType.Dead, member, (state == MemberState.Left ? member : Peer(from)).Utf8Name));

    public double RunUntil(Func<bool> condition)
    {
        while (!condition())
        {
            Assert.That(Now, Is.LessThan(1000));
            var before = Sent.Count;
            Core.Advance(Core.Due);
            Core.Tick();
            foreach (var (type, _, seqNo, _) in Sent[before..].Where(sent => Answer(sent.Type) is not null))
            {
                Hear(Answer(type) == MessageType.Ack ? MessageWriter.Ack(Buffer, seqNo, AckDigest) : MessageWriter.Nack(Buffer, seqNo));
            }
        }

        return Now;
    }

    public List<int> Receivers(MessageType type) => [.. Sent.Where(sent => sent.Type == type).Select(sent => sent.To)];

    public void Send(MemberAddress target, ReadOnlySpan<byte> packet)
    {
        Assert.That(packet.Length, Is.AtMost(Core.Context.Profile.PacketBytes));
        PacketCodec.Open(packet, Core.Context.Layers, new byte[2 * PacketCodec.MaxBytes], out var message);
        Note(message);

        void Note(ReadOnlySpan<byte> one)
        {
            MsgPackReader reader = new(one[1..]);
            Sent.Add(((MessageType)one[0], (int)target.Host, MessageFields.TryRead(ref reader, out var fields) ? fields.SeqNo : 0, Now));
            for (CompoundReader parts = new(one); one[0] == (byte)MessageType.Compound && parts.TryRead(out var part);)
            {
                Note(part);
            }
        }
    }

    public void Exchange(MemberAddress target, ReadOnlyMemory<byte> request, Action<bool>? done) => Exchanges.Add((MessageType)request.Span[0]);
}
