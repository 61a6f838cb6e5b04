using System.Runtime.InteropServices;
using SwarmNet.Linux;

namespace SwarmNet.Netlink.Route;

[TestFixture]
[Category("Kernel")]
public sealed class LinkKindAbiTests
{
    [Test]
    public void Numbers_and_layouts_agree_with_the_headers()
    {
        var abi = new CHeaderAssertions(
            "sys/socket.h", "sys/ioctl.h", "linux/if_link.h", "linux/if_vlan.h", "linux/if_bonding.h", "linux/if_tunnel.h", "linux/ip6_tunnel.h", "linux/if_tun.h", "linux/wireguard.h");
        abi.Constants(typeof(LinkConstants), static _ => true);
        abi.Constants(typeof(WireGuard.WireGuardConstants), static _ => true);
        abi.Values<VlanFlags>("", "0", "VLAN_FLAG_REORDER_HDR", "VLAN_FLAG_GVRP", "VLAN_FLAG_LOOSE_BINDING", "VLAN_FLAG_MVRP", "VLAN_FLAG_BRIDGE_BINDING");
        abi.Values<IpvlanIsolation>("", "0", "IPVLAN_F_PRIVATE", "IPVLAN_F_VEPA");
        abi.Values<BondMode>("BOND_MODE_", "ROUNDROBIN", "ACTIVEBACKUP", "XOR", "BROADCAST", "8023AD", "TLB", "ALB");
        abi.Values<BondHashPolicy>("BOND_XMIT_POLICY_", "LAYER2", "LAYER34", "LAYER23", "ENCAP23", "ENCAP34", "VLAN_SRCMAC");
        abi.Values<VxlanDf>("GENEVE_DF_", "UNSET", "SET", "INHERIT");
        LinkStatistics places = MemoryMarshal.Read<LinkStatistics>(MemoryMarshal.AsBytes<ulong>([0, 8, 16, 24, 32, 40, 48, 56, 64, 72]));
        foreach ((string field, ulong offset) in new[]
        {
            ("rx_packets", places.ReceivedPackets), ("tx_packets", places.SentPackets), ("rx_bytes", places.ReceivedBytes), ("tx_bytes", places.SentBytes),
            ("rx_errors", places.ReceiveErrors), ("tx_errors", places.SendErrors), ("rx_dropped", places.ReceiveDrops), ("tx_dropped", places.SendDrops),
            ("multicast", places.ReceivedMulticast), ("collisions", places.Collisions),
        })
        {
            abi.Equal($"offsetof(struct rtnl_link_stats64, {field})", (long)offset);
        }

        Assert.That(abi.Count, Is.GreaterThan(140), "reflection must have found the numbers");
        abi.Verify();
    }
}
