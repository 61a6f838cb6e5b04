using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Repairs;

[Category("Kernel")]
public sealed class ManagedNfTableTests
{
    private static readonly NfTable _name = new(NfFamily.Ip, "t");
    private TestNet _net = null!;
    private NfTablesSocket _socket = null!;
    private ManagedNfTable _table = null!;

    [SetUp]
    public void Build()
    {
        _net = new TestNet();
        _socket = NfTablesSocket.Open(_net.Add("host"));
        _table = new ManagedNfTable(_socket, _name, Define) { Ignores = static difference => difference is { Object: NfObjectKind.Element, Name: "seen" } };
    }

    [TearDown]
    public void Remove()
    {
        _socket.Dispose();
        _net.Dispose();
    }

    [TestCase("delete table ip t", "table t was missing")]
    [TestCase("add rule ip t input drop", "rules of chain input of table t was altered")]
    [TestCase("add chain ip t mine", "chain mine of table t was not ours")]
    [TestCase("delete set ip t seen", "set seen of table t was missing")]
    [TestCase("flush set ip t known; add element ip t known { 10.0.0.9 }", "set known of table t differed in 2 elements")]
    public void Damage_is_named_once_and_put_right(string damage, string report)
    {
        _table.Write();
        string before = _net.Exec("host", "nft list ruleset");
        _net.Exec("host", $"nft {damage}");

        Assert.That(string.Join('|', _table.Repair(inspectOnly: true)), Is.EqualTo(report));
        Assert.That(string.Join('|', _table.Repair()), Is.EqualTo(report), "looking changed nothing");
        Assert.That(_net.Exec("host", "nft list ruleset"), Is.EqualTo(before));
    }

    [Test]
    public void What_is_as_wanted_or_ignored_or_gone_costs_no_transaction()
    {
        _table.Write();
        _net.Exec("host", "nft add element ip t seen { 10.0.0.9 }");
        uint generation = _socket.GetGeneration();
        Assert.That(_table.Repair(), Is.Empty);
        Assert.That(_socket.GetGeneration(), Is.EqualTo(generation));

        _table.Delete();
        Assert.That(_net.Exec("host", "nft list ruleset"), Is.Empty);
        generation = _socket.GetGeneration();
        _table.Delete();
        Assert.That(_socket.GetGeneration(), Is.EqualTo(generation));
    }

    [Test]
    public void A_guard_takes_over_the_elements_that_fit_its_sets_and_makes_no_table_to_remove_one()
    {
        using var guard = new GuardTable(_net["host"], _name, 4, DefineSets);
        Assert.That((guard.Remove([10, 0, 0, 1]), _table.Exists), Is.EqualTo((false, false)));
        _net.Exec("host", "nft add table ip t; add set ip t known { type ipv4_addr; elements = { 10.0.0.1 }; }; add set ip t seen { type ipv6_addr; elements = { fd00::1 }; }");

        Assert.That(guard.Has([10, 0, 0, 1]), Is.True);
        Assert.That(guard.Owners.Count(), Is.EqualTo(1));
        Assert.That(_net.Exec("host", "nft list ruleset"), Does.Contain("10.0.0.1").And.Not.Contain("ipv6_addr"));
    }

    private static void DefineSets(NfTablesBatch batch) =>
        batch.AddSet(_name, new NfSet { Name = "known", Key = NfType.Ipv4Address }).AddSet(_name, new NfSet { Name = "seen", Key = NfType.Ipv4Address });

    private static NfTablesBatch Define()
    {
        NfTablesBatch batch = new NfTablesBatch().ReplaceTable(_name).AddBaseChain(_name, "input", NfChainType.Filter, NfHook.Input, NfPriority.Filter);
        DefineSets(batch);
        NfElements elements = batch.AddElements(_name, "known");
        elements.Key([10, 0, 0, 1]);
        return elements.End();
    }
}
