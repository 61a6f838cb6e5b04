using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Netlink.Conntrack;

/// <summary>Flows made, changed and watched, beside conntrack(8).</summary>
[TestFixture]
[Category("Kernel")]
public sealed class ConntrackChangeTests
{
    private const string Named = "-p udp -s 10.0.0.1 -d 10.0.0.9 --dport 53 --sport";

    private static readonly ConntrackTuple Query = Tuple(17, "10.0.0.1:1000", "10.0.0.9:53");

    private TestNamespace _scope = null!;
    private ConntrackSocket _socket = null!;

    [SetUp]
    public void Open()
    {
        _scope = new TestNamespace();
        _socket = ConntrackSocket.Open(_scope.Namespace);
    }

    [TearDown]
    public void Close()
    {
        _socket.Dispose();
        _scope.Dispose();
    }

    [Test]
    public void A_flow_is_what_the_tool_lists()
    {
        var flow = new ConntrackFlow(Query with { Protocol = 6 }, timeoutSeconds: 5000)
        {
            Mark = 7,
            Zone = 9,
            TcpState = 3,
            Status = ConntrackStatus.SeenReply | ConntrackStatus.Assured,
        };
        _socket.Execute(new ConntrackBatch().AddFlow(flow));

        Assert.That(_scope.Exec("conntrack", "-L"), Does.Match(
            @"^tcp +6 (5000|4\d{3}) ESTABLISHED src=10.0.0.1 dst=10.0.0.9 sport=1000 dport=53 .*src=10.0.0.9 dst=10.0.0.1 sport=53 dport=1000 .*\[ASSURED\] mark=7 .*zone=9"));
        Assert.That(_socket.FindFlow(flow.Original), Is.Null, "not in the default zone");
        Assert.That(_socket.FindFlow(flow.Reply, zone: 9)?.Original, Is.EqualTo(flow.Original));
        Assert.That(Assert.Throws<NetlinkException>(() => _socket.Execute(new ConntrackBatch().AddFlow(flow)))!.Errno, Is.EqualTo(Errno.EEXIST));
    }

    [TestCase(17, "10.0.0.1:1000", "10.0.0.9:53", "10.0.1.5:5353", "10.0.0.1:1000", ConntrackStatus.DestinationNat)]
    [TestCase(17, "10.0.0.1:1000", "10.0.0.9:53", "10.0.0.9:53", "10.0.1.1:2000", ConntrackStatus.SourceNat)]
    [TestCase(6, "[fd00::1]:1000", "[fd00::9]:80", "[fd01::5]:80", "[fd01::1]:1000", ConntrackStatus.SourceNat | ConntrackStatus.DestinationNat)]
    [TestCase(1, "10.0.0.1:77", "10.0.0.9:2048", "10.0.1.5:78", "10.0.1.1:0", ConntrackStatus.SourceNat | ConntrackStatus.DestinationNat)]
    [TestCase(58, "[fd00::1]:77", "[fd00::9]:32768", "[fd00::9]:77", "[fd00::1]:33024", 0u)]
    public void A_flow_that_was_read_can_be_made_again(byte protocol, string from, string to, string answerer, string answered, uint translated)
    {
        var flow = new ConntrackFlow(Tuple(protocol, from, to), 100) { Reply = Tuple(protocol, answerer, answered) };
        for (int round = 0; round < 2; round++)
        {
            _socket.Execute(new ConntrackBatch().DeleteFlow(flow).AddFlow(flow));
            flow = _socket.FindFlow(flow.Original)!.Value;
            Assert.That(flow.Reply, Is.EqualTo(Tuple(protocol, answerer, answered)));
            Assert.That(flow.Status & (ConntrackStatus.SourceNat | ConntrackStatus.DestinationNat), Is.EqualTo(translated));
        }
    }

    [Test]
    public void Deleting_a_listed_flow_spares_its_successor_to_another_backend()
    {
        var first = new ConntrackFlow(Query, 100) { Reply = Tuple(17, "10.0.1.5:53", "10.0.0.1:1000") };
        _socket.Execute(new ConntrackBatch().AddFlow(first));
        ConntrackFlow listed = _socket.GetFlows().Single();
        _socket.Execute(new ConntrackBatch().DeleteFlow(listed).AddFlow(first with { Reply = Tuple(17, "10.0.1.6:53", "10.0.0.1:1000") }));
        ConntrackFlow successor = _socket.GetFlows().Single();

        // The kernel gives both the same id whenever it reuses the entry's memory.
        _socket.DeleteFlows([listed with { Id = successor.Id }]);
        Assert.That(_socket.GetFlows().Select(flow => flow.Reply), Is.EqualTo(new[] { successor.Reply }));

        _socket.DeleteFlows([successor]);
        Assert.That(_socket.GetFlows(), Is.Empty);
    }

    [Test]
    public void Packets_follow_a_flow_that_was_made()
    {
        _scope.Exec("nft", "\"add table ip t; add chain ip t c { type nat hook output priority -100; }; add rule ip t c ct state invalid\"");
        using Socket client = _scope.Udp(IPEndPoint.Parse("127.0.0.1:1000"));
        using Socket backend = _scope.Udp(IPEndPoint.Parse("127.0.0.5:5353"));
        _socket.Execute(new ConntrackBatch().AddFlow(
            new ConntrackFlow(Tuple(17, "127.0.0.1:1000", "127.0.0.9:53"), 100) { Reply = Tuple(17, "127.0.0.5:5353", "127.0.0.1:1000") }));

        client.Connect(IPEndPoint.Parse("127.0.0.9:53"));
        client.Send([1]);
        Assert.That(backend.Receive(new byte[8]), Is.EqualTo(1));
        backend.SendTo([1, 2], client.LocalEndPoint!);
        Assert.That(client.Receive(new byte[8]), Is.EqualTo(2), "a connected socket hears the virtual address only");
    }

    [Test]
    public void An_update_changes_what_it_names()
    {
        _scope.Exec("conntrack", "-I -p tcp -s 10.0.0.1 -d 10.0.0.9 --sport 1000 --dport 53 --state ESTABLISHED -t 500 -u SEEN_REPLY -m 0x1234");
        ConntrackFlow flow = _socket.GetFlows().Single();

        _socket.Execute(new ConntrackBatch().UpdateFlow(flow, new ConntrackChange { Mark = 0xf56, MarkMask = 0xff }));
        Assert.That(_scope.Exec("conntrack", "-L"), Does.Match($@" (500|4\d\d) ESTABLISHED .* mark={0x1256} ").And.Not.Contain("ASSURED"));

        _socket.Execute(new ConntrackBatch().UpdateFlow(flow, new ConntrackChange { TimeoutSeconds = 5000, TcpState = 7, StatusSet = ConntrackStatus.Assured }));
        Assert.That(_scope.Exec("conntrack", "-L"), Does.Match($@" (5000|4\d{{3}}) TIME_WAIT .*\[ASSURED\] mark={0x1256} "));

        ConntrackBatch late = new ConntrackBatch().DeleteFlow(flow).UpdateFlow(flow, new ConntrackChange { Mark = 1 });
        Assert.That(_socket.TryExecute(late), Is.False);
        Assert.That(late.Failures.Single().Errno, Is.EqualTo(Errno.ENOENT));
    }

    [Test]
    public async Task What_the_tool_does_is_seen_in_order()
    {
        using ConntrackMonitor all = ConntrackMonitor.Open(ConntrackGroups.All, _scope.Namespace);
        using ConntrackMonitor some = ConntrackMonitor.Open(ConntrackGroups.Destroy, _scope.Namespace, new ConntrackFilter { Mark = 5 });
        _scope.Exec("sh", $"-c \"conntrack -I {Named} 1000 -t 100 && conntrack -D {Named} 1000 && conntrack -I {Named} 1001 -t 100"
            + $" && conntrack -U {Named} 1001 -m 5 && conntrack -D {Named} 1001\"");

        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        Assert.That(await all.ReadAllAsync(patience.Token).Take(5).Select(e => $"{e.Kind} {e.Flow.Original.SourcePort} {e.Flow.Mark}").ToListAsync(),
            Is.EqualTo(new[] { "New 1000 0", "Destroy 1000 0", "New 1001 0", "Update 1001 5", "Destroy 1001 5" }));
        ConntrackEvent first = await some.ReadAllAsync(patience.Token).FirstAsync();
        Assert.That((first.Kind, first.Flow.Original), Is.EqualTo((ConntrackEventKind.Destroy, Query with { SourcePort = 1001 })));
    }

    [Test]
    public async Task A_packet_begins_a_flow_and_its_answer_updates_it()
    {
        var table = new NfTable(NfFamily.Ip, "t");
        using NfTablesSocket rules = NfTablesSocket.Open(_scope.Namespace);
        rules.Execute(new NfTablesBatch().AddTable(table).AddChain(table, "c").AddRule(table, "c").ConntrackState(NfCtState.New).End());
        using ConntrackMonitor monitor = ConntrackMonitor.Open(ConntrackGroups.All, _scope.Namespace);
        using Socket client = _scope.Udp(IPEndPoint.Parse("127.0.0.1:1000"));
        using Socket server = _scope.Udp(IPEndPoint.Parse("127.0.0.9:53"));
        client.SendTo([1], server.LocalEndPoint!);
        server.Receive(new byte[1]);
        server.SendTo([1], client.LocalEndPoint!);

        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        Assert.That(await monitor.ReadAllAsync(patience.Token).Take(2).Select(e => (e.Kind, e.Flow.Status & ConntrackStatus.SeenReply)).ToListAsync(),
            Is.EqualTo(new[] { (ConntrackEventKind.New, 0u), (ConntrackEventKind.Update, ConntrackStatus.SeenReply) }));
    }

    [Test]
    public async Task A_reader_that_falls_behind_is_told()
    {
        using ConntrackMonitor monitor = ConntrackMonitor.Open(ConntrackGroups.New, _scope.Namespace, receiveBufferBytes: 4096);
        var batch = new ConntrackBatch();
        for (ushort port = 1; port <= 200; port++)
        {
            batch.AddFlow(new ConntrackFlow(Query with { SourcePort = port }, 100));
        }

        _socket.Execute(batch);
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        Assert.That(await monitor.ReadAllAsync(patience.Token).AnyAsync(e => e.Kind == ConntrackEventKind.Overrun), Is.True);
    }

    private static ConntrackTuple Tuple(byte protocol, string from, string to)
    {
        (IPEndPoint source, IPEndPoint destination) = (IPEndPoint.Parse(from), IPEndPoint.Parse(to));
        return new ConntrackTuple(protocol, source.Address, destination.Address, (ushort)source.Port, (ushort)destination.Port);
    }
}
