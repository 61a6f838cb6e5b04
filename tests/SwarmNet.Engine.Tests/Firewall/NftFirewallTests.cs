using System.Diagnostics;
using System.Net.Sockets;
using SwarmNet.Engine.Firewall;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Engine.Tests.Firewall;

/// <summary>Tables are written and listed by nft(8), in a network namespace of the test's own.</summary>
[TestFixture]
[Category("Kernel")]
internal sealed class NftFirewallTests
{
    private static readonly IReadOnlyList<ForwardRule> _rules = HostFirewall.RulesOf(new HostEdgeOptions());

    private NetworkNamespace _namespace = null!;
    private NfTablesSocket _socket = null!;

    [SetUp]
    public void Open()
    {
        _namespace = NetworkNamespace.CreateUnpinned();
        _socket = NfTablesSocket.Open(_namespace);
    }

    [TearDown]
    public void Close()
    {
        _socket.Dispose();
        _namespace.Dispose();
    }

    [TestCase("", false)]
    [TestCase("udp dport 4789 counter accept", true)]
    [TestCase("udp dport { 53, 4789 } accept", true)]
    [TestCase("udp dport { 53, 4790 } accept", false)]
    [TestCase("udp dport { 53, 4000-4789 } accept", true)]
    [TestCase("udp dport { 4000-4788, 4790-5000 } accept", false)]
    [TestCase("udp dport != { 53, 54 } accept", true)]
    [TestCase("udp dport 4000-5000 accept", true)]
    [TestCase("tcp dport 4789 accept", false)]
    [TestCase("ip protocol udp accept", true)]
    [TestCase("meta nfproto ipv6 accept", false)]
    [TestCase("iif lo accept; ct state established,related accept; icmp type echo-request limit rate 5/second accept", false)]
    [TestCase("iifname \"eth*\" accept", true)]
    [TestCase("ct state vmap { established : accept, invalid : drop }", false)]
    [TestCase("iifname vmap { lo : drop, eth0 : jump open }", true)]
    [TestCase("ip saddr 192.0.2.0/24 udp dport 4789 accept", null)]
    [TestCase("ip saddr . udp dport { 192.0.2.1 . 4789 } accept", null)]
    [TestCase("meta l4proto . th dport { udp . 4789 } accept", null)]
    public void A_packet_is_accepted_dropped_or_depends_on_what_is_unknown(string rules, bool? expected)
    {
        Nft($"table inet host {{ chain open {{ accept; }}; chain in {{ type filter hook input priority 0; policy drop; {rules}\n }}; }}");
        var vxlan = new Packet(new PacketLink("eth0", 2), default) { Protocol = Packet.Udp, SourcePort = 50000, DestinationPort = 4789 };
        Assert.That(Read().Table.Accepts("in", vxlan), Is.EqualTo(expected));
    }

    [TestCase("policy drop; ip saddr 192.0.2.1 drop")]
    [TestCase("policy drop; ip saddr 192.0.2.1 drop; limit rate 1/second log")]
    [TestCase("policy accept; ip saddr 192.0.2.1 drop; meta l4proto tcp reject with tcp reset; counter reject with icmpx admin-prohibited")]
    public void Our_rules_follow_the_specific_rules_survive_saving_and_leave_no_trace(string chain)
    {
        Nft($"table inet host {{ chain through {{ type filter hook forward priority 0; {chain}; }}; }}");
        var before = Nft("list ruleset");
        var egress = new Packet(new PacketLink("swgw0", 9), new PacketLink("eth0", 2));
        Assert.That(Read().Table.Accepts("through", egress), Is.False);

        Assert.That(Read().SetRules(_rules), Is.True);
        var saved = Nft("list ruleset");
        Assert.That(saved, Does.Match("192.0.2.1 drop\\s+iifname \"swgw\\*\" accept comment \"SwarmNet: "));
        Assert.That(Read().Table.Accepts("through", egress), Is.Null, "it passes unless it comes from that address");

        Nft("flush ruleset\n" + saved);
        Assert.That(Read().SetRules(_rules), Is.False);
        Assert.That(Read().SetRules([]), Is.True);
        Assert.That(Nft("list ruleset"), Is.EqualTo(before));
    }

    [TestCase("host", "accept")]
    [TestCase("firewalld", "drop")]
    public void A_chain_that_accepts_by_default_and_the_table_of_firewalld_are_not_changed(string table, string policy)
    {
        Nft($"table inet {table} {{ chain through {{ type filter hook forward priority 0; policy {policy}; }}; }}");
        Assert.That(Read().SetRules(_rules), Is.False);
    }

    [TestCase("swgw*", "swgw+", true)]
    [TestCase("swarm_wg", "swarm_wg", true)]
    [TestCase("eth0", "swgw+", false)]
    public async Task If_firewalld_does_not_answer_its_rules_tell_the_outcome(string inRules, string asked, bool isAdmitted)
    {
        Nft($"table inet firewalld {{ chain zones {{ iifname \"{inRules}\" accept; }}; }}");
        var name = Guid.NewGuid().ToString("N");
        using var silentBus = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        silentBus.Bind(new UnixDomainSocketEndPoint($"\0{name}"));
        silentBus.Listen();

        var failure = await Firewalld.TryAdmitAsync(asked, $"unix:abstract={name}", _socket, TimeSpan.FromMilliseconds(100), default);

        Assert.That(failure, isAdmitted ? Is.Null : Does.StartWith("it did not answer"));
    }

    private NftFirewall Read()
    {
        var table = _socket.GetTables(NfFamily.Inet).Single();
        return new NftFirewall(_socket, table, _socket.GetChains(table.Table));
    }

    private string Nft(string script)
    {
        var path = $"/proc/{Environment.ProcessId}/fd/{_namespace.Descriptor.DangerousGetHandle()}";
        using var nft = Process.Start(new ProcessStartInfo("nsenter", [$"--net={path}", "nft", script]) { RedirectStandardOutput = true })!;
        var output = nft.StandardOutput.ReadToEnd();
        nft.WaitForExit();
        Assert.That(nft.ExitCode, Is.Zero, script);
        return output;
    }
}
