using System.Net;
using SwarmNet.Agent.Network;
using SwarmNet.Dns;
using SwarmNet.Dns.Tests.Core;
using SwarmNet.Engine.Names;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>From endpoints to answers, without sockets.</summary>
public sealed class EndpointNamesTests
{
    private const string Unknown = "ServerFailure";

    private HostNames _resolver = null!;
    private EndpointNames _names = null!;

    [SetUp]
    public void SetUp() => (_resolver, _names) = (new(), new("n", []));

    [TestCase("web", "10.9.0.1")]
    [TestCase("www.net", "10.9.0.1")]
    [TestCase("tasks.www", "10.0.0.1,10.0.0.2")]
    [TestCase("web.1.x", "10.0.0.1")]
    [TestCase("host2.net", "10.0.0.2")]
    [TestCase("host3", "")]
    [TestCase("db", "10.0.0.4,10.0.0.5")]
    [TestCase("1.0.9.10.in-addr.arpa", "web.net.")]
    [TestCase("2.0.0.10.in-addr.arpa", "web.2.x.net.")]
    [TestCase("_ui._tcp.web", "0 1 80 web.net.,10.9.0.1")]
    public void Records_of_ready_tasks_become_answers(string name, string expected)
    {
        var db = Enumerable.Range(4, 2).Select(n => Web(n) with { ServiceName = "db", Aliases = [], VirtualIp = null });
        Update(db.Concat([Web(1), Web(2), Web(3) with { IsDisabled = true }]).Select(e => EndpointRecords.ParseEndpoint(e.Id, EndpointRecords.ToBytes(e))!));
        Assert.That(Ask(name), Is.EqualTo(expected));
    }

    [Test]
    public void One_endpoint_among_thousands_is_one_entry()
    {
        var all = Enumerable.Range(0, 5000).Select(Web).ToList();
        Update(all[1..]);
        Assert.That(Update(all), Is.EqualTo((1, 0)));
        Assert.That(Update(all), Is.EqualTo((0, 0)));
        Assert.That(Update([all[0] with { IsDisabled = true }, .. all[1..]]), Is.EqualTo((1, 1)));
        Assert.That(Ask("web"), Is.EqualTo("10.9.0.1"));
    }

    [Test]
    public void Names_that_are_gone_stay_the_networks_for_ten_minutes()
    {
        Update([Web(1)]);
        Update([]);
        Assert.That((Ask("web"), Ask("tasks.www"), Ask("host1")), Is.EqualTo(("", "", "")));
        Update([Web(2)]);
        Assert.That(Ask("web"), Is.EqualTo("10.9.0.1"));
        Update([], minute: 5);
        Assert.That((_names.Lapsed.AreDue(At(9)), _names.Lapsed.AreDue(At(10))), Is.EqualTo((false, true)));
        Update([], minute: 10);
        Assert.That((Ask("web"), Ask("host1")), Is.EqualTo(("", Unknown)), "each from when it went");

        Update(Enumerable.Range(0, LapsedNames.Capacity).Select(n => Web(n) with { ServiceId = "" }), minute: 10);
        Update([], minute: 10);
        Assert.That((_names.Lapsed.Names.Count(), Ask("web")), Is.EqualTo((LapsedNames.Capacity, Unknown)), "the oldest make room");
        Assert.That(_resolver.Tables().Single().Added, Has.Count.EqualTo(LapsedNames.Capacity), "and those for which there was none are not entered");
    }

    [Test]
    public void A_new_daemon_changes_only_what_it_knows_better()
    {
        Update([Web(1), Web(2)], services: ["idle", "removed"]);
        _names = new("n", [.. _resolver.Tables().Single().Added]);
        Assert.That(Update([Web(1)]), Is.EqualTo((0, 1)));
        Assert.That((Ask("tasks.web"), Ask("idle"), Ask("removed")), Is.EqualTo(("10.0.0.1", "", "")));
        Update([Web(1)], services: ["idle"]);
        Assert.That((Ask("tasks.web"), Ask("idle"), Ask("removed")), Is.EqualTo(("10.0.0.1", "", Unknown)));
    }

    [Test]
    public void What_serves_only_SRV_makes_no_record_too_long_for_gossip()
    {
        var plain = Web(1) with { Ports = [.. Enumerable.Repeat(new PublishedPort(6, 80, 80), 100)], ServicePorts = [] };
        Assert.That(EndpointRecords.ToBytes(Web(1) with { Ports = [.. plain.Ports.Select(port => port with { Name = "a-long-name" })] }), Is.EqualTo(EndpointRecords.ToBytes(plain)));
    }

    private static DateTimeOffset At(int minute) => DateTimeOffset.UnixEpoch.AddMinutes(minute);

    private static NetworkEndpoint Web(int n) =>
        new($"e{n}", $"web.{n}.x", "web", "s1", IPAddress.Parse("10.9.0.1"), new([10, 0, (byte)(n >> 8), (byte)n]), [], ["www"], [$"host{n}"], false) { ServicePorts = [new(6, 0, 80, "ui")] };

    private (int Added, int Removed) Update(IEnumerable<NetworkEndpoint> endpoints, int minute = 0, string[]? services = null)
    {
        var change = _names.Update([.. endpoints], services, At(minute));
        _resolver.Change(change);
        return (change.Added.Count, change.Removed.Count);
    }

    private string Ask(string name)
    {
        var answer = Asking.Show(Asking.Ask(_resolver.Show("task", [new() { Id = "n", Name = "net" }], null), Asking.Query(name, DnsType.Any)));
        return answer.StartsWith(Unknown) ? Unknown : string.Join(',', answer.Split(" |").Skip(1).Select(record => record.Split(' ', 5)[4]).Order());
    }
}
