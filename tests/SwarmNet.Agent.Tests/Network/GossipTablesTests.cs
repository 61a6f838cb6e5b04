using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Agent.Network;
using SwarmNet.Gossip;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Netlink.Route;
using SwarmNet.Testing;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>What is announced, and what need not be announced again: an update of a peer is taken for its removal by Docker's engines.</summary>
public sealed class GossipTablesTests
{
    private const string Peers = "overlay_peer_table";
    private const string Endpoints = "endpoint_table";

    [Test]
    public async Task The_same_announcement_again_is_none_and_another_one_takes_its_place()
    {
        await using var node = NetworkDb.Start(new GossipOptions { BindAddress = IPAddress.Loopback, Port = 0 });
        await using var tables = new GossipTables(node, NullLogger.Instance);
        tables.Join("net");
        var first = Announce("192.0.2.1");
        Assert.That(Announce("192.0.2.1"), Is.EqualTo(first), "nothing is sent");
        var moved = Announce("192.0.2.2");
        Assert.That(moved!.LamportTime, Is.GreaterThanOrEqualTo(first!.LamportTime + 2), "a removal and a new entry");
        Assert.That(EndpointRecords.ParsePeer(moved.Key, moved.Value, moved.LamportTime)!.TunnelEnd, Is.EqualTo(IPAddress.Parse("192.0.2.2")));
        tables.Withdraw("net", "e1");
        Assert.That(node.Entries("net", Peers), Is.Empty);
        Assert.That(Announce("192.0.2.2"), Is.Not.Null, "and again");

        TableEntry? Announce(string vtep)
        {
            tables.AnnouncePeer("net", "e1", new PeerEntry(IPAddress.Parse("10.0.1.5"), 24, MacAddress.Parse("02:42:0a:00:01:05"), IPAddress.Parse(vtep)));
            return node.Find("net", Peers, "e1");
        }
    }

    [Test]
    public async Task The_changes_that_are_read_add_up_to_the_whole_tables()
    {
        var random = new Random(TestSeed.Next());
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(120));
        await using var owner = NetworkDb.Start(new GossipOptions { BindAddress = IPAddress.Loopback, Port = 0 });
        await using var node = NetworkDb.Start(new GossipOptions { BindAddress = IPAddress.Loopback, Port = 0 });
        await using var tables = new GossipTables(node, NullLogger.Instance);
        await using var second = new GossipTables(node, NullLogger.Instance);
        owner.JoinNetwork("net");
        tables.Join("net");
        await node.Node.JoinAsync([owner.Node.Self.EndPoint.ToString()], deadline.Token);
        var (serial, sum) = (0, tables.Read("net", whole: false));
        Assert.That(sum.IsWhole, "at first");

        Write(Peers, Key(0, 1));
        Assert.That(await ReadAsync(), Has.Property("IsWhole").False.And.Property("Peers").Count.EqualTo(1));
        Write(Peers, Key(0, 2));
        Assert.That((await ReadAsync()).Peers.Keys, Is.EqualTo(new[] { Key(0, 2) }), "the later generation");
        for (var step = 0; step < 20; step++)
        {
            for (var i = random.Next(1, 5); i > 0; i--)
            {
                var (table, key) = (random.Next(2) == 0 ? Peers : Endpoints, Key(random.Next(5), random.Next(8) == 0 ? 2UL : 1));
                if (owner.Find("net", table, key) is not null && random.Next(3) > 0)
                {
                    owner.DeleteEntry("net", table, key);
                }
                else
                {
                    Write(table, key, makesSense: random.Next(6) > 0);
                }
            }

            await ReadAsync();
        }

        Enumerable.Range(10, ChangedKeys.Capacity + 1).ToList().ForEach(task => Write(Peers, Key(task, 1)));
        Assert.That((await ReadAsync()).IsWhole, "after more than are kept");

        static string Key(int task, ulong generation) => EndpointKey.Of(generation, "net", $"task{task}");

        void Write(string table, string key, bool makesSense = true)
        {
            var address = new IPAddress([10, 0, (byte)(++serial >> 8), (byte)serial]);
            var value = !makesSense ? [0xff]
                : table == Peers ? EndpointRecords.ToBytes(new PeerEntry(address, 16, MacAddress.Parse("02:42:0a:00:01:05"), IPAddress.Parse("192.0.2.2")))
                : EndpointRecords.ToBytes(new NetworkEndpoint(key, "web.1", "web", "s1", null, address, [], [], [], IsDisabled: false));
            if (owner.Find("net", table, key) is null)
            {
                owner.CreateEntry("net", table, key, value);
            }
            else
            {
                owner.UpdateEntry("net", table, key, value);
            }
        }

        async Task<HeardRecords> ReadAsync()
        {
            owner.Resync("net");
            await Eventually.UntilAsync(() => VersionsAt(owner).SetEquals(VersionsAt(node)), deadline.Token);
            var (heard, whole) = (tables.Read("net", whole: false), second.Read("net", whole: true));
            sum = heard.IsWhole ? new(IsWhole: true) : sum;
            heard.Peers.ToList().ForEach(peer => sum.Peers[peer.Key] = peer.Value);
            heard.Endpoints.ToList().ForEach(endpoint => sum.Endpoints[endpoint.Key] = endpoint.Value);
            Assert.That(Show(sum), Is.EqualTo(Show(whole)));
            return heard;
        }

        static HashSet<(string, string, ulong)> VersionsAt(NetworkDb db) => [.. new[] { Peers, Endpoints }.SelectMany(table => db.Entries("net", table).Select(e => (table, e.Key, e.LamportTime)))];

        static string[] Show(HeardRecords heard) =>
            [.. heard.Peers.Values.OfType<PeerEntry>().Select(p => $"{p}").Concat(heard.Endpoints.Values.OfType<NetworkEndpoint>().Select(e => $"{e.Id} {e.Address}")).Order()];
    }
}
