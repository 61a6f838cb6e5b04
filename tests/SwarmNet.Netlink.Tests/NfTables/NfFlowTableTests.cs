using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Netlink.NfTables;

/// <summary>Our flow tables as <c>nft</c> lists them, and its as we list them. Many hosts' kernels have none.</summary>
[GuestFixture]
public sealed class NfFlowTableTests
{
    private static readonly NfTable _table = new(NfFamily.Inet, "t");
    private static readonly NfFlowTable _fast = new() { Name = "fast", Devices = ["v1", "v0"], Priority = -5, Counts = true };

    [Test]
    public void A_flow_table_is_listed_compared_and_deleted()
    {
        using var scope = new TestNamespace();
        using Rtnetlink links = Rtnetlink.Open(scope.Namespace);
        links.Execute(new RtnetlinkBatch().AddLink(new VethSpec { Name = "v0", Peer = new VethPeer { Name = "v1" } }));
        using NfTablesSocket socket = NfTablesSocket.Open(scope.Namespace);
        NfTablesBatch batch = new NfTablesBatch().AddTable(_table).AddFlowTable(_table, _fast).AddBaseChain(_table, "forward", NfChainType.Filter, NfHook.Forward, 0)
            .AddRule(_table, "forward").FlowOffload("fast").End();
        NfTableSnapshot wanted = NfTableSnapshot.Of(batch, _table);
        socket.Execute(batch);

        Assert.That(
            string.Join(' ', scope.Exec("nft", "list ruleset").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)),
            Is.EqualTo("table inet t { flowtable fast { hook ingress priority filter - 5 devices = { v0, v1 } counter } "
                + "chain forward { type filter hook forward priority filter; policy accept; flow add @fast } }"));
        Assert.That(socket.GetFlowTables(_table).Single().FlowTable, Is.EqualTo(_fast));
        Assert.That(socket.GetRules(_table).Single().Expressions, Is.EqualTo(new[] { new NfExpression.FlowOffload("fast") }));
        Assert.That(socket.GetSnapshot(_table).DifferencesFrom(wanted), Is.Empty);

        scope.Exec("nft", "\"add flowtable inet t fast { hook ingress priority -5; devices = { lo }; counter; }; add flowtable inet t theirs { hook ingress priority 7; }\"");
        Assert.That(socket.GetFlowTables(_table).Select(entry => entry.FlowTable), Is.EquivalentTo(new[]
        {
            _fast with { Devices = ["lo", "v0", "v1"] },
            new NfFlowTable { Name = "theirs", Devices = [], Priority = 7 },
        }));
        Assert.That(socket.GetSnapshot(_table).DifferencesFrom(wanted), Is.EqualTo(new[]
        {
            new NfDifference(NfObjectKind.FlowTable, "fast", NfDifferenceKind.Changed),
            new NfDifference(NfObjectKind.FlowTable, "theirs", NfDifferenceKind.Unexpected),
        }));

        NetlinkException used = Assert.Throws<NetlinkException>(() => socket.Execute(new NfTablesBatch().DeleteFlowTable(_table, "fast")))!;
        Assert.That(used.Errno, Is.EqualTo(Errno.EBUSY));
        Assert.That(used.Message, Does.Contain("delete flow table inet t fast"));
        socket.Execute(new NfTablesBatch().FlushChain(_table, "forward").DeleteFlowTable(_table, "fast").DeleteFlowTable(_table, "theirs"));
        Assert.That(socket.GetFlowTables(_table), Is.Empty);
    }
}
