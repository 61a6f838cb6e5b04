using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Agent.Network;
using SwarmNet.Gossip;
using SwarmNet.Netlink.Route;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Network;

public sealed class TableAuditTests
{
    [TestCase("a/a ab/ab b/b", ExpectedResult = "000")]
    [TestCase("ab/a abc/ab abcd/abc abcde/abcd", ExpectedResult = "0000")]
    [TestCase("ab/a ab/a ab/ab ab/a", ExpectedResult = "0000")]
    [TestCase("ax/a bx/b cx/c", ExpectedResult = "001")]
    [TestCase("/a /a /a /a /a /a /a /a /a", ExpectedResult = "001000001")]
    public string Only_a_difference_that_stays_the_same_is_repaired(string tasksAndRecords)
    {
        ulong[] digests = [];
        var audit = new TableAudit(_ => (digests[1], digests[1]), NullLogger.Instance);
        return string.Concat(tasksAndRecords.Split(' ').Select(round =>
        {
            digests = [.. round.Split('/').Select(set => AddressDigest.Of(set.Select(letter => new IPAddress(letter))))];
            return audit.Compare(new Dictionary<string, ulong> { ["net"] = digests[0] }).Count;
        }));
    }

    [Test]
    public async Task Each_table_has_a_digest_of_the_tasks_that_serve()
    {
        await using var db = NetworkDb.Start(new GossipOptions { BindAddress = IPAddress.Loopback, Port = 0 });
        await using var tables = new GossipTables(db, NullLogger.Instance);
        var task = new NetworkEndpoint("task", "web.1", "web", "service", null, IPAddress.Parse("10.0.1.5"), [], [], [], IsDisabled: false);
        var digest = AddressDigest.Of([task.Address]);
        tables.Join("net");
        tables.AnnounceEndpoint("net", task);
        tables.AnnounceEndpoint("net", task with { Id = "stops", Address = IPAddress.Parse("10.0.1.6"), IsDisabled = true });
        tables.AnnounceEndpoint("net", task with { Id = "attached", Address = IPAddress.Parse("10.0.1.7"), ServiceId = "" });
        Assert.That(tables.Digests("net"), Is.EqualTo((digest, 0UL)));
        tables.AnnouncePeer("net", task.Id, new(task.Address, 24, MacAddress.Parse("02:42:0a:00:01:05"), IPAddress.Parse("192.0.2.1")));
        Assert.That(tables.Digests("net"), Is.EqualTo((digest, digest)));
    }
}
