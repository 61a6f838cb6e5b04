using System.Net.Sockets;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Counting;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The entry host's flow table, which many hosts' kernels lack. The guest's is also one that forwards IPv6 by the old setting only.</summary>
[GuestFixture]
[Category("Long")]
public sealed class FlowOffloadTests
{
    [Test]
    public async Task Long_connections_pass_by_the_rules_until_somebody_needs_their_packets([Values] bool ipv6)
    {
        await using var lab = new MeshLab();
        using NfTablesSocket host = NfTablesSocket.Open(lab.Net["host1"]);
        NfFamily family = ipv6 ? NfFamily.Ip6 : NfFamily.Ip;
        NfTable flows = new(family, RoutingMesh.FlowsTableName), user = new(family, RoutingMesh.UserTableName), spy = new(family, "spy");
        host.Execute(new NfTablesBatch().AddTable(spy).AddBaseChain(spy, "c", NfChainType.Filter, NfHook.Forward, 0).AddRule(spy, "c").Counter().End());
        Socket listener = lab.Listen(ipv6);
        Publish(MeshLab.Backend);
        (Socket Client, Socket Server) fast = await lab.ConnectAsync(listener, ipv6), timed = await lab.ConnectAsync(listener, ipv6, port: 8081);
        Assert.That(Repair(), Is.Empty);
        Assert.That(lab.Net["host1"].TryGetSysctl("net.ipv6.conf.eth0.accept_ra"), Is.EqualTo("2"), "a host that forwards still listens to its routers");

        // One packet in 64 is taken: of 300 none once in a hundred runs, which would let a fault pass and fail nothing.
        await ExchangeAsync(timed, 300);
        await UntilOffloadedAsync();
        Assert.That(OffloadedPorts(), Is.EqualTo(new[] { 8080 }));
        ulong forwarded = Forwarded();
        await ExchangeAsync(fast, 50);
        Assert.That(Forwarded() - forwarded, Is.LessThan(10), "late acknowledgements of the other connection at most");

        host.Execute(new NfTablesBatch().AddRule(user, RoutingMesh.UserChainName).Counter().End());
        await AssertGoneAsync();
        host.Execute(new NfTablesBatch().FlushChain(user, RoutingMesh.UserChainName));
        Assert.That(Repair(), Is.Empty);
        Assert.That(host.FindTable(flows), Is.Not.Null);
        PortCounters.Read(lab.Net["host1"], [(6, 8080)], withBytes: true);
        await AssertGoneAsync();
        PortCounters.Delete(lab.Net["host1"]);
        Assert.That(Repair(), Is.Empty);
        host.Execute(new NfTablesBatch().DeleteTable(flows));
        Assert.That(Repair(), Is.EqualTo(new[] { "table swarmnet_flows was missing" }));

        Publish(MeshLab.Backend with { Weight = 0 });
        await UntilOffloadedAsync();
        Publish();
        Assert.That(host.Conntrack.GetFlows(new ConntrackFilter { OriginalDestinationPort = 8080, ReplySourcePort = 80 }), Is.Empty, "a backend that is gone is forgotten there too");
        await MeshLab.AssertResetAsync(fast.Client);

        void Publish(params PortBackend[] backends) => lab.SetPorts(
            new PublishedPort(ProtocolType.Tcp, 8080, backends),
            new PublishedPort(ProtocolType.Tcp, 8081, [MeshLab.Backend]) { Timeouts = new FlowTimeouts { TcpEstablished = TimeSpan.FromHours(1) } });

        string[] Repair() => [.. (ipv6 ? lab.Meshes6[0].Repair() : lab.Hosts[0].Mesh.Repair()).Select(static repair => repair.ToString())];

        ulong Forwarded() => ((NfExpression.Counter)host.GetRules(spy)[0].Expressions[0]).Packets;

        int[] OffloadedPorts() => [.. host.Conntrack.GetFlows(new ConntrackFilter { StatusSet = ConntrackStatus.Offloaded }).Select(static flow => (int)flow.Original.DestinationPort)];

        // Flows leave a table that was deleted a moment later, so it is the packets that tell.
        async Task UntilOffloadedAsync()
        {
            for (int round = 0; !await PassesByAsync(); round++)
            {
                Assert.That(round, Is.LessThan(1000), "the connection is not taken");
            }
        }

        async Task<bool> PassesByAsync()
        {
            ulong before = Forwarded();
            await ExchangeAsync(fast, 10);
            return Forwarded() == before;
        }

        async Task AssertGoneAsync()
        {
            Assert.That(Repair(), Is.Empty, "other wishes are no repair");
            Assert.That(host.FindTable(flows), Is.Null);
            Assert.That(await PassesByAsync(), Is.False);
        }
    }

    private static async Task ExchangeAsync((Socket Client, Socket Server) connection, int times)
    {
        for (int i = 0; i < times; i++)
        {
            await MeshLab.CarryAsync(connection.Client, connection.Server);
            await MeshLab.CarryAsync(connection.Server, connection.Client);
        }
    }
}
