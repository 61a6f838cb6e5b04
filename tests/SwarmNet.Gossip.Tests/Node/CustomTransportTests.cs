using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;

namespace SwarmNet.Gossip.Tests;

[CancelAfter(30_000)]
public class CustomTransportTests
{
    [Test]
    public async Task Members_join_ping_and_fail_without_sockets(CancellationToken cancellationToken)
    {
        ConcurrentDictionary<IPEndPoint, MemoryTransport> network = [];
        await using GossipNode one = Start("192.0.2.1", network), two = Start("192.0.2.2", network);

        Assert.That(await one.JoinAsync(["192.0.2.2", "192.0.2.3"], cancellationToken), Is.EqualTo(1), "nobody is at the second seed");
        await one.PingAsync(two.Self.EndPoint, cancellationToken);
        var failed = one.WatchAsync(cancellationToken).FirstAsync(change => change.Kind == MemberEventKind.Failed, cancellationToken);
        await two.DisposeAsync();
        await two.Completion;

        Assert.That((await failed).Member.Name, Is.EqualTo(two.Self.Name));
    }

    [Test]
    public void An_unset_address_is_refused_with_its_remedy() => Assert.That(
        () => GossipNode.Start(new() { BindAddress = null! }), Throws.ArgumentException.With.Message.Contains("AddGossip"));

    private static GossipNode Start(string host, ConcurrentDictionary<IPEndPoint, MemoryTransport> network)
    {
        IPEndPoint address = new(IPAddress.Parse(host), GossipOptions.DefaultPort);
        return GossipNode.Start(new()
        {
            BindAddress = address.Address,
            Transport = network[address] = new(address, network),
            Profile = new() { ProbeInterval = TimeSpan.FromMilliseconds(200), ProbeTimeout = TimeSpan.FromMilliseconds(100) },
        });
    }

    private sealed class MemoryTransport(IPEndPoint own, ConcurrentDictionary<IPEndPoint, MemoryTransport> network) : IGossipTransport
    {
        private readonly Channel<(ReadOnlyMemory<byte>, IPEndPoint)> _packets = Channel.CreateUnbounded<(ReadOnlyMemory<byte>, IPEndPoint)>();
        private readonly Channel<(Stream, IPEndPoint)> _streams = Channel.CreateUnbounded<(Stream, IPEndPoint)>();

        public void Send(IPEndPoint target, ReadOnlySpan<byte> packet) => network[target]._packets.Writer.TryWrite((packet.ToArray(), own));

        public ValueTask<(ReadOnlyMemory<byte> Packet, IPEndPoint Source)> ReceiveAsync(CancellationToken cancellationToken) =>
            _packets.Reader.ReadAsync(cancellationToken);

        public async ValueTask<Stream> ConnectAsync(IPEndPoint target, CancellationToken cancellationToken)
        {
            Pipe there = new(), back = new();
            await network[target]._streams.Writer.WriteAsync((new Duplex(there, back), own), cancellationToken);
            return new Duplex(back, there);
        }

        public ValueTask<(Stream Stream, IPEndPoint Source)> AcceptAsync(CancellationToken cancellationToken) =>
            _streams.Reader.ReadAsync(cancellationToken);
    }

    private sealed class Duplex(Pipe input, Pipe output) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.Reader.AsStream().ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            output.Writer.AsStream().WriteAsync(buffer, cancellationToken);

        protected override void Dispose(bool disposing)
        {
            output.Writer.Complete();
            base.Dispose(disposing);
        }
    }
}
