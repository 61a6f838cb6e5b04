using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Gossip.Node;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests;

/// <summary>Strangers without a key, and members that went bad, against nodes and cores.</summary>
[CancelAfter(120_000)]
[NonParallelizable]
public class HostilePeerTests
{
    private const int AnnouncedBytes = 20 << 20;

    // Longer than the test: nothing here may depend on connections that run out of time.
    private static readonly GossipProfile s_patient = new() { StreamTimeout = TimeSpan.FromMinutes(30) };

    [Test]
    [Platform(Exclude = "MacOsX", Reason = "It needs a second loopback address.")]
    public async Task Strangers_hold_little_memory_and_a_member_joins_and_sends_much_meanwhile(
        [Values("127.0.0.1", "127.0.0.2")] string attacker, CancellationToken cancellationToken)
    {
        await using GossipNode node = Start();
        await using GossipNode member = Start();
        long before = GC.GetTotalMemory(forceFullCollection: true);
        List<Socket> strangers = [];
        try
        {
            // Each announces the largest message and sends a part of it; then as many as the node ever takes, which send nothing.
            byte[] part = new byte[5 << 20];
            part[0] = (byte)MessageType.Encrypt;
            BinaryPrimitives.WriteInt32BigEndian(part.AsSpan(1), AnnouncedBytes);
            for (int i = 0; i < 40; i++)
            {
                strangers.Add(await DialAsync(node, attacker, part, cancellationToken));
            }

            for (int i = 0; i < 600; i++)
            {
                strangers.Add(await DialAsync(node, attacker, [], cancellationToken));
            }

            await GossipNodeTests.UntilAsync(() => GC.GetTotalMemory(forceFullCollection: true) - before < 100 << 20, cancellationToken);
            Assert.That(await member.JoinAsync([$"{node.Self.EndPoint}"], cancellationToken), Is.EqualTo(1));
            await member.SendReliableAsync(node.Self, System.Security.Cryptography.RandomNumberGenerator.GetBytes(1 << 20), cancellationToken);
        }
        finally
        {
            strangers.ForEach(static stranger => stranger.Dispose());
        }
    }

    [Test]
    public void The_address_that_takes_most_gives_way()
    {
        List<string> closed = [];
        InboundStreams streams = new(maxStreams: 3, maxBytes: 100);
        InboundStream Add(string address, string name) => streams.Add(IPAddress.Parse(address), new Closer(() => closed.Add(name)));

        InboundStream friend = Add("10.0.0.1", "friend");
        InboundStream first = Add("2001:db8::1", "first");
        InboundStream second = Add("2001:db8::2", "second");
        InboundStream third = Add("2001:db8::3", "third");
        Assert.That(closed, Is.EqualTo(new[] { "first" }), "one /64 is one address");

        Assert.That(streams.TryHold(friend, 45));
        Assert.That(streams.TryHold(second, 30));
        Assert.That(streams.TryHold(third, 20));
        Assert.That(streams.TryHold(friend, 50));
        Assert.That(closed, Has.Count.EqualTo(1), "exactly as much as is allowed");
        Assert.That(streams.TryHold(third, 35), Is.False);
        Assert.That(closed, Is.EqualTo(new[] { "first", "third" }));
        Assert.That(streams.TryHold(first, 1), Is.False, "a closed one stays closed");

        streams.Remove(second);
        Assert.That(streams.TryHold(friend, 100));
    }

    [Test]
    public void A_packet_that_expands_a_thousandfold_is_refused()
    {
        Layers layers = new(Keyring.Empty, []);
        var packet = LayerTests.Seal(new byte[8 << 20], layers);
        Assert.That(packet, Has.Length.LessThan(PacketCodec.MaxBytes));
        Assert.That(LayerTests.Open(packet, layers), Is.Null);
    }

    [Test]
    public void Mutated_packets_and_streams_never_make_a_core_throw_or_outgrow_its_limit()
    {
        var seed = TestSeed.Next();
        Random random = new(seed);
        Invariants invariants = new(new(new byte[16]));
        var core = invariants.Core;
        var (self, layers, buffer) = (core.Context.Members.Self, core.Context.Layers, new byte[MessageWriter.MaxBytes]);
        Member other = new("other"u8) { Address = new(2, 2), Incarnation = 1, ProtocolVersion = self.ProtocolVersion, Meta = new byte[99] };
        byte[][] samples =
        [
            .. new[] { self, other }.SelectMany(member => new byte[][]
            {
                [.. MessageWriter.Ping(buffer, 1, member.Utf8Name)], [.. MessageWriter.IndirectPing(buffer, 1, member, true)], [.. MessageWriter.Ack(buffer, 1, 2, [3])],
                [.. MessageWriter.Accusation(buffer, MessageType.Suspect, member, "x"u8)], [.. MessageWriter.Accusation(buffer, MessageType.Dead, member, "x"u8)],
                [.. MessageWriter.Alive(buffer, member)], MessageWriter.PushPull([member], [1], true).ToArray(), MessageWriter.UserStream([1]).ToArray(),
            }).SelectMany(message => new byte[][]
            {
                message, [7, 1, 0, (byte)message.Length, .. message], LayerTests.Seal(message, new(Keyring.Empty, [])), StreamCodec.Seal(message, layers, true).ToArray(),
            }),
        ];
        for (var i = 0; i < 50_000; i++)
        {
            byte[] bytes = [.. samples[random.Next(samples.Length)]];
            for (var flips = random.Next(4); flips > 0; flips--)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            bytes = i % 4 == 0 ? bytes[..random.Next(bytes.Length)] : bytes;
            Assert.That(() => invariants.Feed(bytes, TimeSpan.FromMilliseconds(5 * i)), Throws.Nothing, $"seed {seed}, step {i}");
        }
    }

    private static GossipNode Start() => GossipNode.Start(new() { BindAddress = IPAddress.Loopback, Port = 0, Keyring = new(new byte[16]), Profile = s_patient });

    // The node may close the connection at any moment.
    private static async Task<Socket> DialAsync(GossipNode node, string from, byte[] bytes, CancellationToken cancellationToken)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
            await socket.ConnectAsync(node.Self.EndPoint, cancellationToken);
            for (ReadOnlyMemory<byte> rest = bytes; !rest.IsEmpty;)
            {
                rest = rest[await socket.SendAsync(rest, cancellationToken)..];
            }
        }
        catch (SocketException)
        {
        }

        return socket;
    }

    private sealed class Closer(Action close) : IDisposable
    {
        public void Dispose() => close();
    }
}
