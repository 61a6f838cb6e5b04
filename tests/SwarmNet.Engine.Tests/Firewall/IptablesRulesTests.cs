using SwarmNet.Engine.Firewall;

namespace SwarmNet.Engine.Tests.Firewall;

/// <summary>Listings are written as <c>iptables -S</c> prints them, with <c>|</c> for line ends.</summary>
[TestFixture]
internal sealed class IptablesRulesTests
{
    private const string Ours = "-i swgw+ -j ACCEPT";

    [TestCase("-A DOCKER-USER -p tcp -m tcp --dport 8080 -j DROP", 1)]
    [TestCase("-A DOCKER-USER -i eth0 ! -s 192.0.2.0/24 -p tcp -m tcp --dport 8000:9000 -j REJECT", 1)]
    [TestCase("-A DOCKER-USER -p tcp -m tcp ! --dport 8080 -j RETURN", 1)]
    [TestCase("-A DOCKER-USER -p tcp -m multiport --dports 443,8080 -j own", 1)]
    [TestCase("-A DOCKER-USER -j own|-A DOCKER-USER -g own|-A own -p tcp -m tcp --dport 8080 -j DROP", 1)]
    [TestCase("-A own -p tcp -m tcp --dport 8080 -j DROP", 0)]
    [TestCase("-A DOCKER-USER -p udp -m udp --dport 8080 -j DROP", 0)]
    [TestCase("-A DOCKER-USER -p tcp -m tcp --dport 443 -j DROP", 0)]
    [TestCase("-A DOCKER-USER -p tcp -m multiport --dports 80,8080 -j DROP", 0)]
    [TestCase("-A DOCKER-USER -p tcp -m conntrack --ctorigdstport 8080 -j DROP", 0)]
    public void A_rule_that_names_a_published_port_but_not_its_target_is_found(string rules, int count)
    {
        var found = UserPortRule.Of("iptables", Parse($"-N DOCKER-USER|-N own|{rules}"));
        Assert.That(UserPortRule.FindMissing(found, [new(Packet.Tcp, 443, 443), new(Packet.Tcp, 8080, 80)]).Count(), Is.EqualTo(count));
    }

    [TestCase("ACCEPT", "", "FORWARD 0")]
    [TestCase("DROP", "-A FORWARD -s 192.0.2.1/32 -j DROP", "FORWARD 1")]
    [TestCase("ACCEPT", "-A FORWARD -j REJECT --reject-with icmp-host-prohibited", "FORWARD 0")]
    [TestCase("ACCEPT", "-A FORWARD -d 192.0.2.1/32 -j REJECT|-A FORWARD -m comment --comment \"a -s \\\"b\\\"\" -j DROP", "FORWARD 1")]
    [TestCase("ACCEPT", "-A FORWARD -m limit --limit 3/min -j LOG|-A FORWARD -p tcp -j REJECT|-A FORWARD -j REJECT", "FORWARD 0")]
    [TestCase("ACCEPT", "-A FORWARD -j LOG", "FORWARD 1")]
    [TestCase("DROP", "-A FORWARD -p udp -j DROP", "FORWARD 1")]
    [TestCase("ACCEPT", "-A FORWARD -m socket -j DROP", "FORWARD 1")]
    [TestCase("ACCEPT", "-N a|-A FORWARD -i x -j ACCEPT|-A FORWARD -j a|-A a -j LOG|-A a -j DROP", "FORWARD 1")]
    [TestCase("ACCEPT", "-N a|-A FORWARD -g a|-A a -s 192.0.2.1/32 -j DROP|-A a -j REJECT", "a 1")]
    [TestCase("ACCEPT", "-N a|-A INPUT -j a|-A FORWARD -j a|-A a -i lo -j ACCEPT|-A a -j REJECT", "FORWARD 1")]
    [TestCase("ACCEPT", "-N a|-A FORWARD -j a|-A a -s 192.0.2.0/24 -j RETURN|-A a -j DROP", "FORWARD 1")]
    [TestCase("DROP", "-N DOCKER-USER|-A FORWARD -j DOCKER-USER|-A DOCKER-USER -j DROP", "FORWARD 1")]
    [TestCase("DROP", "-N empty|-N log|-A FORWARD -j empty|-A FORWARD -j log|-A FORWARD -j empty|-A log -j LOG", "FORWARD 1")]
    public void Our_rules_go_after_specific_rules_and_before_the_default(string policy, string rules, string expected)
    {
        var place = Parse($"-P INPUT ACCEPT|-P FORWARD {policy}|{rules}").Place("FORWARD");
        Assert.That($"{place.Chain} {place.Index}", Is.EqualTo(expected));
    }

    [TestCase($"{Ours}|-j REJECT", true)]
    [TestCase($"{Ours}|-i other -j ACCEPT", true)]
    [TestCase($"-j REJECT|{Ours}", false)]
    [TestCase($"{Ours}|-s 192.0.2.1/32 -j DROP", false)]
    [TestCase($"{Ours}|{Ours}", false)]
    [TestCase("-j REJECT", false)]
    public void Our_rules_move_only_when_their_place_matters(string rules, bool stay)
    {
        var table = Parse("-P FORWARD ACCEPT|" + string.Join('|', rules.Split('|').Select(rule => "-A FORWARD " + rule)));
        Assert.That(table.HasInPlace([table.Place("FORWARD")], [Ours]), Is.EqualTo(stay));
    }

    [TestCase("", false)]
    [TestCase("-p udp -m udp --dport 4789 -j ACCEPT", true)]
    [TestCase("-p udp -m multiport --dports 53,4000:5000 -j ACCEPT", true)]
    [TestCase("-p tcp -m tcp --dport 4789 -j ACCEPT", false)]
    [TestCase("-p udp -m udp --sport 123 -j ACCEPT", false)]
    [TestCase("-p udp -m udp ! --dport 53 -j ACCEPT", true)]
    [TestCase("-i lo -j ACCEPT", false)]
    [TestCase("! -i lo -j ACCEPT", true)]
    [TestCase("-i eth+ -j ACCEPT", true)]
    [TestCase("-m state --state RELATED,ESTABLISHED -j ACCEPT", false)]
    [TestCase("-s 192.0.2.0/24 -p udp -j ACCEPT", null)]
    [TestCase("-s 192.0.2.0/24 -p tcp -j ACCEPT", false)]
    [TestCase("-j NFQUEUE --queue-num 1", null)]
    [TestCase("-j local|-A INPUT -j ACCEPT", true)]
    [TestCase("-g local|-A INPUT -j ACCEPT", false)]
    public void A_packet_is_accepted_dropped_or_depends_on_what_is_unknown(string rule, bool? expected)
    {
        var table = Parse($"-P INPUT DROP|-N local|-A INPUT {rule}|-A local -m addrtype --dst-type LOCAL -j RETURN|-A local -j DROP");
        var vxlan = new Packet(new PacketLink("eth0", 2), default) { Protocol = Packet.Udp, SourcePort = 50000, DestinationPort = 4789 };
        Assert.That(table.Accepts("INPUT", vxlan), Is.EqualTo(expected));
    }

    [TestCase("-A FORWARD", true)]
    [TestCase("-N late|-A FORWARD -j late|-A late", true)]
    [TestCase("-A INPUT", false)]
    [TestCase("-N DOCKER-USER|-A FORWARD -j DOCKER-USER|-A DOCKER-USER", false)]
    [TestCase("-N web|-A FORWARD -p tcp -j web|-A web", false)]
    public void A_rule_with_our_text_is_the_administrators_where_we_would_not_put_it(string start, bool isOurs) =>
        Assert.That(Parse($"-P INPUT DROP|-P FORWARD DROP|{start} {Ours}").OurRules.Any(), Is.EqualTo(isOurs));

    private static FilterTable Parse(string listing) =>
        IptablesParser.Parse(listing.Replace('|', '\n'), new[] { Ours }.ToLookup(_ => "FORWARD"));
}
