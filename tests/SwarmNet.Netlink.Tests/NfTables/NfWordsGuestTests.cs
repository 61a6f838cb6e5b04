using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Netlink.NfTables;

/// <summary>Queues, flow tables, control groups of version 2 and refusals by bridges, which many hosts' kernels lack.</summary>
[GuestFixture]
public sealed class NfWordsGuestTests : NfWordsFixture
{
    [Test]
    public void Words_are_what_nft_writes([Values(NfFamily.Inet, NfFamily.Bridge)] NfFamily family) =>
        Compare(family, NfWordCases.Rare, family == NfFamily.Inet ? "flowtable fast { hook ingress priority 0; devices = { lo }; }" : "");

    [Test]
    public void A_queue_that_nobody_reads_drops_unless_it_is_bypassed()
    {
        var table = new NfTable(NfFamily.Inet, "t");
        var batch = new NfTablesBatch().AddTable(table).AddObject(table, new NfObject.Counter("passed"))
            .AddBaseChain(table, "first", NfChainType.Filter, NfHook.Input, NfPriority.Filter)
            .AddBaseChain(table, "second", NfChainType.Filter, NfHook.Input, NfPriority.Filter + 1);
        batch.AddRule(table, "first").Udp.DestinationPort(1).QueueTo(7);
        batch.AddRule(table, "first").Udp.DestinationPort(2).QueueTo(7, flags: NfQueueFlags.Bypass);
        Socket.Execute(batch.AddRule(table, "second").Udp.Counter("passed").End());

        using Socket client = Scope.Udp(new IPEndPoint(IPAddress.Loopback, 0));
        using Socket server = Scope.Udp(new IPEndPoint(IPAddress.Loopback, 2));
        client.SendTo([1], new IPEndPoint(IPAddress.Loopback, 1));
        client.SendTo([2], server.LocalEndPoint!);
        server.Receive(new byte[1]);
        Assert.That(((NfObject.Counter)Socket.GetObjects(table).Single().Object).Packets, Is.EqualTo(1));
    }
}
