using System.Net;
using SwarmNet.Dns.Linux;
using SwarmNet.Engine.Names;

namespace SwarmNet.Dns.Tests.Clients;

/// <summary>The resolvers that containers bring along, against the edge with the swarm's names, and a cache and a forwarder behind them.</summary>
[Category("Kernel")]
[Category("Peers")]
public sealed class ClientTests
{
    private static readonly IPAddress s_resolver = IPAddress.Parse("127.0.0.11");

    /// <summary>1,600 bytes of records: too many for UDP, with EDNS too.</summary>
    private static readonly string[] s_many = [.. Enumerable.Range(1, 100).Select(n => $"10.0.2.{n}")];

    private static readonly string[] s_searching = ["glibc", "musl", "c-ares", "go", "java"];
    private static readonly string[] s_all = [.. s_searching, "java -Djndi=true", "nslookup", "dig +noedns", "dig +tcp +keepopen", "dig +bufsize=4096 +cookie", "resolved"];

    private ClientHost _host;
    private DnsServer _upstream;
    private DnsForwarder _forwarder;
    private NamespaceDnsServer _edge;
    private DnsListener _listener;

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        var world = new DnsZone(".") { "www.example.org CNAME host.example.org", "host.example.org A 192.0.2.1", "wiki.corp.example A 192.0.2.2" };
        world.Add(string.Join('\n', s_many.Select(address => "many.example.org A " + address)));
        _host = new ClientHost();
        _upstream = DnsServer.Start(new IPEndPoint(IPAddress.Loopback, 0), world, new() { IsRecursionAvailable = true });
        _forwarder = new DnsForwarder([_upstream.EndPoint]);
        _edge = NamespaceDnsServer.Start(new() { IsRecursionAvailable = true });
        _listener = _edge.Listen(_host.Namespace, new IPEndPoint(s_resolver, 53), Names(new DnsCache(_forwarder)));
        await _host.PrepareAsync();
    }

    [OneTimeTearDown]
    public async Task StopAsync()
    {
        _listener.Dispose();
        await _edge.DisposeAsync();
        await _forwarder.DisposeAsync();
        await _upstream.DisposeAsync();
        _host.Dispose();
    }

    [SetUp]
    public void OnAPlainHost() => OnAHostWith("");

    [TestCaseSource(nameof(s_all))]
    public async Task A_client_resolves_local_forwarded_and_unknown_names(string client)
    {
        var found = await _host.AskAsync(client, "web", "both", "tasks.web", "www.example.org", "many.example.org", "nobody.example.org");

        using var all = Assert.EnterMultipleScope();
        Assert.That(found["web"], Is.EqualTo(["10.0.1.2"]));
        Assert.That(found["both"], Is.EquivalentTo(["10.0.1.3", "fd00::3"]));
        Assert.That(found["www.example.org"], Is.EqualTo(["192.0.2.1"]));
        Assert.That(found["nobody.example.org"], Is.EqualTo(["unknown"]));
        foreach (var name in new[] { "tasks.web", "many.example.org" })
        {
            // These have no TCP (musl before 1.2.4), and use what fits into 512 bytes.
            Assert.That(found[name].ToArray(), Is.SubsetOf(s_many).And.Length.AtLeast(client is "musl" or "nslookup" ? 29 : s_many.Length), name);
        }
    }

    [Test]
    public async Task Wget_of_BusyBox_connects_to_an_address_of_the_name()
    {
        var found = await _host.AskAsync("wget", "web", "both", "tasks.web", "www.example.org", "nobody");

        using var all = Assert.EnterMultipleScope();
        Assert.That(found["web"], Is.EqualTo(["10.0.1.2"]));
        Assert.That(found["both"].Single(), Is.AnyOf("10.0.1.3", "fd00::3"));
        Assert.That(found["tasks.web"].Single(), Is.AnyOf(s_many));
        Assert.That(found["www.example.org"], Is.EqualTo(["192.0.2.1"]));
        Assert.That(found["nobody"], Is.EqualTo(["unknown"]));
    }

    [Test]
    public async Task Search_domains_of_the_host_work_beside_local_names([ValueSource(nameof(s_searching))] string client, [Values("", "ndots:5")] string option)
    {
        OnAHostWith($"search other.example corp.example\noptions {option}");

        var found = await _host.AskAsync(client, "web", "wiki", "www.example.org", "nobody");

        using var all = Assert.EnterMultipleScope();
        Assert.That(found["web"], Is.EqualTo(["10.0.1.2"]));
        Assert.That(found["www.example.org"], Is.EqualTo(["192.0.2.1"]));
        Assert.That(found["nobody"], Is.EqualTo(["unknown"]));

        // musl searches only for names of fewer than ndots dots: with ndots:0, never.
        Assert.That(found["wiki"], Is.EqualTo([(client, option) is ("musl", "") ? "unknown" : "192.0.2.2"]));
    }

    [TestCase("+cookie web", @"COOKIE: [0-9a-f]{48} \(good\)")]
    [TestCase("+bufsize=800 +ignore tasks.web", @"(?s)flags:[a-z ]* tc.*rcvd: (7[89]\d|800)\n")]
    [TestCase("+bufsize=4096 +ignore tasks.web", @"(?s)flags:[a-z ]* tc.*udp: 1232.*rcvd: 12([12]\d|3[012])\n")]
    [TestCase("+edns=1 web", @"(?s)BADVERS, retrying with EDNS version 0.*10\.0\.1\.2")]
    public async Task Dig_agrees_on_EDNS(string arguments, string expected) =>
        Assert.That(await _host.RunAsync(["dig", "-r", .. arguments.Split(' ')]), Does.Match(expected));

    private static IDnsHandler Names(IDnsHandler outside)
    {
        var names = new HostNames();
        var entries = s_many.Select(address => "tasks.web " + address).Concat(["web 10.0.1.2", "both 10.0.1.3 fd00::3"]).Select(line => line.Split(' '));
        names.Change(new() { NetworkId = "1", Added = { entries.Select(words => NameEntry.Of(words[..1], words[1..].Select(IPAddress.Parse))) } });
        return names.Show("client", [new() { Id = "1", Name = "shop" }], outside);
    }

    private void OnAHostWith(string resolvConf) => _host.Configure("resolv.conf", ResolvConf.Parse(resolvConf).ForNamespace(s_resolver));
}
