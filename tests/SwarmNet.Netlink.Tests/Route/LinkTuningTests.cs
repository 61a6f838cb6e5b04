using System.Text.Json.Nodes;

namespace SwarmNet.Netlink.Route;

/// <summary>What the CNI plugin <c>tuning</c> changes, compared with <c>ip -j</c>.</summary>
[TestFixture]
[Category("Kernel")]
public sealed class LinkTuningTests
{
    [Test]
    public void Modes_and_queue_length_are_what_the_tool_lists()
    {
        using var host = new TestNamespace();
        using Rtnetlink netlink = Rtnetlink.Open(host.Namespace);
        netlink.Execute(new RtnetlinkBatch().AddLink(new VethSpec { Name = "v0", Up = true, Peer = new() { Name = "v1" } }));

        foreach (var (promiscuous, multicast, packets) in new[] { (true, false, 7), (true, true, 0), (false, true, 9), (false, false, 1) })
        {
            netlink.Execute(new RtnetlinkBatch()
                .SetPromiscuous("v0", promiscuous).SetAllMulticast("v0", multicast).SetTxQueueLength("v0", packets));

            JsonNode listed = JsonNode.Parse(host.Exec("ip", "-j -d link show dev v0"))![0]!;
            List<string> flags = [.. listed["flags"]!.AsArray().GetValues<string>()];
            LinkEntry link = netlink.GetLink("v0");
            var expected = (promiscuous, multicast, packets);
            Assert.That((flags.Contains("PROMISC"), flags.Contains("ALLMULTI"), (int?)listed["txqlen"] ?? 0), Is.EqualTo(expected));
            Assert.That(
                (link.LinkFlags.HasFlag(LinkFlags.Promiscuous), link.LinkFlags.HasFlag(LinkFlags.AllMulticast), link.TxQueueLength),
                Is.EqualTo(expected));
            Assert.That(link.Promiscuity, Is.EqualTo((int)listed["promiscuity"]!));
            Assert.That(flags, Does.Contain("UP"));
        }
    }

    [Test]
    public void A_bridge_port_is_promiscuous_without_the_flag_and_has_at_most_the_default_VLAN()
    {
        using var host = new TestNamespace();
        using Rtnetlink netlink = Rtnetlink.Open(host.Namespace);
        netlink.Execute(new RtnetlinkBatch()
            .AddLink(new BridgeSpec { Name = "br0", Index = 20 })
            .AddLink(new VethSpec { Name = "v0", Master = 20, Peer = new() { Name = "v1" } }));

        LinkEntry port = netlink.GetLink("v0");
        Assert.That((port.Promiscuity, port.LinkFlags.HasFlag(LinkFlags.Promiscuous)), Is.EqualTo((1, false)));
        Assert.That(netlink.GetBridgeVlans(port.Index).Where(vlan => vlan.Id != 1), Is.Empty);
    }

    [Test]
    public void A_negative_queue_length_is_refused() =>
        Assert.That(() => new RtnetlinkBatch().SetTxQueueLength(1, -1), Throws.TypeOf<ArgumentOutOfRangeException>());
}
