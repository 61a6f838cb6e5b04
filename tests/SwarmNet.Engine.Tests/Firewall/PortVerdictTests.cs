using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Firewall;
using SwarmNet.Engine.Ports;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Tests.Firewall;

/// <summary>Rules are written as <c>iptables -S</c> prints them, with <c>|</c> for line ends. The port is 5432/tcp.</summary>
[TestFixture]
internal sealed class PortVerdictTests
{
    private const string Port = "-p tcp -m tcp --dport 5432", Drops = "-P INPUT DROP|", Accepts = "-P INPUT ACCEPT|";

    private static readonly HostPort s_port = new("tcp", 5432);

    private static readonly Arrival[] s_arrivals =
    [
        new(new("eth0", 2), IPAddress.Parse("192.0.2.1"), IsUplink: true), new(new("virbr0", 3), IPAddress.Parse("198.51.100.1"), false),
    ];

    [TestCase(Accepts + "-A INPUT -s 203.0.113.9/32 -j DROP", "open")]
    [TestCase(Drops, "kept closed")]
    [TestCase(Accepts + "-A INPUT -j REJECT", "kept closed")]
    [TestCase(Accepts + "-A INPUT -i eth0 -j DROP", "kept closed")]
    [TestCase(Accepts + "-A INPUT ! -s 10.0.0.0/8 -j DROP", "kept closed")]
    [TestCase(Accepts + "-A INPUT ! -s 10.0.0.0/8 " + Port + " -j DROP", "decided")]
    [TestCase(Drops + "-A INPUT ! -s 10.0.0.0/8 " + Port + " -j DROP", "decided closed")]
    [TestCase(Drops + "-A INPUT ! -s 10.0.0.0/8 " + Port + " -j DROP|-A INPUT " + Port + " -j ACCEPT", "decided")]
    [TestCase(Accepts + "-A INPUT -p tcp -m tcp ! --dport 22 -j DROP", "kept closed")]
    [TestCase(Drops + "-A INPUT -p udp -m udp --dport 5432 -j ACCEPT", "kept closed")]
    [TestCase(Drops + "-A INPUT -s 10.0.0.0/8 -j ACCEPT", "kept closed")]
    [TestCase(Drops + "-N ufw-after-input|-A INPUT -j ufw-after-input|-A ufw-after-input " + Port + " -j DROP", "kept closed")]
    [TestCase(Drops + "-A INPUT -s 10.0.0.0/8 " + Port + " -j ACCEPT", "kept")]
    [TestCase(Drops + "-A INPUT -i virbr0 " + Port + " -j ACCEPT", "kept")]
    [TestCase(Drops + "-A INPUT " + Port + " -j ACCEPT", "decided")]
    [TestCase(Drops + "-A INPUT -i eth0 " + Port + " -j ACCEPT", "decided")]
    [TestCase(Drops + "-A INPUT -d 192.0.2.1/32 " + Port + " -j ACCEPT", "decided")]
    [TestCase(Drops + "-N tcp|-A INPUT -p tcp -m tcp --tcp-flags FIN,SYN,RST,ACK SYN -j tcp|-A tcp " + Port + " -j ACCEPT", "decided")]
    [TestCase(Drops + "-A INPUT " + Port + " -m recent --update --hitcount 6 -j REJECT|-A INPUT " + Port + " -j ACCEPT", "decided")]
    [TestCase(Drops + "-A INPUT " + Port + " -j DROP", "decided closed")]
    [TestCase(Accepts + "-A INPUT -p tcp -m multiport --dports 80,5000:6000 -j REJECT", "decided closed")]
    [TestCase(Drops + "-A INPUT -s 10.0.0.0/8 " + Port + " -j ACCEPT|-A INPUT " + Port + " -j DROP", "decided")]
    [TestCase(Drops + "-N f2b|-A INPUT " + Port + " -j f2b|-A f2b -s 203.0.113.9/32 -j REJECT|-A f2b -j RETURN", "kept closed")]
    [TestCase(Accepts + "-N f2b|-A INPUT " + Port + " -j f2b|-A f2b -s 203.0.113.9/32 -j REJECT|-A f2b -j RETURN", "open")]
    public void An_upgrade_keeps_what_only_a_default_closes_and_a_port_that_nobody_can_reach_is_reported(string rules, string expected)
    {
        var verdicts = Verdicts(rules).Of(s_port);
        string?[] found =
        [
            KeptPorts.NeedsKeeping(verdicts) ? "kept" : null, KeptPorts.IsDecided(verdicts) ? "decided" : null,
            verdicts.Exists(verdict => verdict.ShutsOut) ? "closed" : null,
        ];
        Assert.That(string.Join(' ', found.OfType<string>().DefaultIfEmpty("open")), Is.EqualTo(expected));
    }

    [TestCase(Accepts, false)]
    [TestCase(Accepts + "-N unused|-A unused -j DROP|-A INPUT -j LOG|-A FORWARD -j DROP", false)]
    [TestCase(Accepts + "-N ban|-A INPUT -j ban|-A ban -s 203.0.113.9/32 -j REJECT", true)]
    [TestCase(Accepts + "-A INPUT -j NFQUEUE", true)]
    [TestCase(Drops, true)]
    public void Only_rules_that_can_refuse_need_the_gate(string rules, bool expected) =>
        Assert.That(Verdicts(rules).MayRefuse, Is.EqualTo(expected));

    [Test]
    public void Our_rule_for_kept_ports_opens_only_those()
    {
        var verdicts = Verdicts($"{Drops}-A INPUT -m connmark --mark {IptablesParser.KeptMark} -j ACCEPT");
        Assert.That(verdicts.Of(s_port, isKept: true).Single().Standing, Is.EqualTo(PortStanding.Unfiltered));
        Assert.That(verdicts.Of(s_port).Single().Standing, Is.EqualTo(PortStanding.ClosedByDefault));
        Assert.That(KeptPorts.IsKeptByMark(verdicts, s_port));
        Assert.That(KeptPorts.IsKeptByMark(Verdicts(Accepts), s_port), Is.False, "a firewall that is off shows nothing");
    }

    [Test]
    public void An_owners_closed_ports_are_one_warning_and_a_kept_one_fails_the_doctor()
    {
        var owner = new PortOwner("id", "service db", ClaimKind.Shared, "id");
        var ports = new ushort[] { 8001, 8000, 8002, 9000, 9004, 5432 }.Select(number => new PublishedPort(ProtocolType.Tcp, number, []))
            .Append(new(ProtocolType.Tcp, 6379, []) { HostIp = IPAddress.Loopback });
        var problems = ClosedPorts.Of(
            ports.Select(port => ExposedPort.Of(new PortClaim(owner, port))), new HashSet<HostPort> { s_port }, Verdicts(Drops));
        Assert.That(problems.Select(problem => (problem.Subject, problem.Remedy, problem.FailsDoctor)), Is.EqualTo(new[]
        {
            ("ports 8000-8002/tcp and 9000/tcp of service db",
                "to open them, run `allow 8000-8002/tcp` and `allow 9000/tcp` and `reload` on that host", false),
            ("port 9004/tcp of service db", "to open it, run `allow 9004/tcp` and `reload` on that host", false),
            ("port 5432/tcp of service db",
                "to allow it, run `allow 5432/tcp` and `reload` on that host; to close it, run `deny 5432/tcp` and `reload`", true),
        }));
    }

    [TestCase(Drops + "-A INPUT " + Port + " -j ACCEPT", null)]
    [TestCase(Accepts, "the host's firewall closes it to outside clients over IPv6")]
    [TestCase(Drops, "the host's firewall closes it to outside clients")]
    public void A_port_that_is_closed_only_over_IPv6_says_so_unless_a_rule_has_opened_it_for_IPv4(string rules, string? expected)
    {
        Arrival[] arrivals = [s_arrivals[0], s_arrivals[0] with { Address = IPAddress.Parse("2001:db8::1") }];
        var port = new ExposedPort(new("id", "service db", ClaimKind.Shared), s_port, null, null);
        var problems = ClosedPorts.Of([port], new HashSet<HostPort>(), new([new Listed(rules), new Listed(Drops, isIPv6: true)], arrivals));
        Assert.That(problems.SingleOrDefault()?.Text, Is.EqualTo(expected));
    }

    [TestCase("", false)]
    [TestCase("-A FORWARD -s 10.0.0.0/8 -j ACCEPT", false)]
    [TestCase("-A FORWARD -i br0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT", false)]
    [TestCase("-A FORWARD -i wg0 -o eth0 -j ACCEPT", false)]
    [TestCase("-A FORWARD -i br0 -j DROP", false)]
    [TestCase("-A FORWARD -i br0 -j ACCEPT", true)]
    [TestCase("-A FORWARD -o eth0 -p udp -j ACCEPT", false)]
    [TestCase("-A FORWARD ! -s 10.0.0.0/8 -i br0 -j ACCEPT", false)]
    [TestCase("-A FORWARD ! -s 10.0.0.0/8 -i br0 -j ACCEPT|-A FORWARD -j DROP", true)]
    [TestCase("-A FORWARD -o eth0 -p udp -j ACCEPT|-A FORWARD -j REJECT", true)]
    [TestCase("-N own|-A FORWARD -i br+ -j own|-A own -s 10.0.0.0/8 -j ACCEPT", false)]
    [TestCase("-N own|-A FORWARD -i br+ -j own|-A own -s 10.0.0.0/8 -j ACCEPT|-A own -j REJECT", true)]
    public void A_way_is_routed_on_purpose_if_a_rule_that_names_a_link_accepts_it(string rules, bool expected) =>
        Assert.That(new RoutedLinks([new Listed(rules)], ipv6: false).Accepts(new("br0", 4), new("eth0", 2)), Is.EqualTo(expected));

    private static PortVerdicts Verdicts(string rules) => new([new Listed(rules)], s_arrivals);

    private sealed class Listed(string rules, bool isIPv6 = false) : IFirewall
    {
        public string Name => "listed";

        public FilterTable Table { get; } =
            IptablesParser.Parse($"-P FORWARD ACCEPT|{rules}".Replace('|', '\n'), Array.Empty<string>().ToLookup(text => text));

        public IReadOnlyList<string> InputChains => ["INPUT"];

        public IReadOnlyList<string> ForwardChains => ["FORWARD"];

        public bool Filters(bool ipv6) => ipv6 == isIPv6;

        public bool SetRules(IReadOnlyList<ForwardRule> rules) => throw new NotSupportedException();

        public string CommandFor(string chain, ForwardRule rule) => throw new NotSupportedException();

        public string CommandFor(string chain, HostPort port, bool accepts = true) => $"{(accepts ? "allow" : "deny")} {port}; reload";
    }
}
