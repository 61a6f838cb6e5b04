using System.Text.Json.Nodes;

namespace SwarmNet.Netlink.Route;

/// <summary>Not every host's kernel has CONFIG_BRIDGE_VLAN_FILTERING.</summary>
[GuestFixture]
public sealed class BridgeVlanGuestTests
{
    private const int Bridge = 20;
    private const int Port = 21;

    [Test]
    public void The_VLANs_that_we_add_and_delete_are_what_the_tool_lists()
    {
        using var host = new TestNamespace();
        using Rtnetlink netlink = Rtnetlink.Open(host.Namespace);
        netlink.Execute(new RtnetlinkBatch()
            .AddLink(new BridgeSpec { Name = "br0", Index = Bridge, VlanFiltering = true, DefaultPvid = 5 })
            .AddLink(new DummySpec { Name = "port", Index = Port, Master = Bridge }));
        var initial = new BridgeVlan { Link = Port, Id = 5, Pvid = true, Untagged = true };
        Assert.That(netlink.GetLink(Bridge).Bridge is { VlanFiltering: true, DefaultPvid: 5 }, Is.True);
        Assert.That(netlink.GetBridgeVlans(Port).Single(), Is.EqualTo(initial));

        BridgeVlan access = initial with { Id = 10 };
        var trunk = new BridgeVlan { Link = Port, Id = 20, LastId = 4094 };
        var own = new BridgeVlan { Link = Bridge, Id = 30, Untagged = true, Self = true };
        netlink.Execute(new RtnetlinkBatch()
            .DeleteBridgeVlan(initial).DeleteBridgeVlan(netlink.GetBridgeVlans(Bridge).Single())
            .AddBridgeVlan(access).AddBridgeVlan(trunk with { Id = 15 }).AddBridgeVlan(own)
            .DeleteBridgeVlan(trunk with { Id = 15, LastId = 19 }));

        BridgeVlan[] expected = [own, access, trunk];
        Assert.That(netlink.GetBridgeVlans(), Is.EquivalentTo(expected));
        Dictionary<string, string> listed = JsonNode.Parse(host.Exec("bridge", "-j -compressvlans vlan show"))!.AsArray()
            .ToDictionary(link => (string)link!["ifname"]!, link => link!["vlans"]!.ToJsonString());
        Assert.That(listed["br0"], Is.EqualTo("""[{"vlan":30,"flags":["Egress Untagged"]}]"""));
        Assert.That(
            listed["port"], Is.EqualTo("""[{"vlan":10,"flags":["PVID","Egress Untagged"]},{"vlan":20,"vlanEnd":4094,"flags":[]}]"""));
    }
}
