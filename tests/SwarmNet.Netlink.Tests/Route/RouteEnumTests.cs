using System.Net;
using SwarmNet.Linux;

namespace SwarmNet.Netlink.Route;

[TestFixture]
[Category("Kernel")]
public sealed class RouteEnumTests
{
    [Test]
    public void Values_agree_with_the_headers()
    {
        var abi = new CHeaderAssertions("sys/socket.h", "linux/if.h", "linux/if_addr.h", "linux/rtnetlink.h");
        abi.Values<LinkFlags>("", Names("IFF_", "UP BROADCAST DEBUG LOOPBACK POINTOPOINT NOTRAILERS RUNNING NOARP PROMISC ALLMULTI "
            + "MASTER SLAVE MULTICAST PORTSEL AUTOMEDIA DYNAMIC LOWER_UP DORMANT ECHO"));
        abi.Values<AddressFlags>("", Names("IFA_F_", "SECONDARY NODAD OPTIMISTIC DADFAILED HOMEADDRESS DEPRECATED TENTATIVE PERMANENT "
            + "MANAGETEMPADDR NOPREFIXROUTE MCAUTOJOIN STABLE_PRIVACY"));
        abi.Values<LinkOperState>("IF_OPER_", "UNKNOWN NOTPRESENT DOWN LOWERLAYERDOWN TESTING DORMANT UP".Split(' '));
        abi.Values<AddressScope>("RT_SCOPE_", "UNIVERSE SITE LINK HOST NOWHERE".Split(' '));
        abi.Values<RouteType>("RTN_", "UNSPEC UNICAST LOCAL BROADCAST ANYCAST MULTICAST BLACKHOLE UNREACHABLE PROHIBIT THROW".Split(' '));
        abi.Values<RouteProtocol>(
            "RTPROT_", "UNSPEC REDIRECT KERNEL BOOT STATIC RA ZEBRA BIRD DHCP KEEPALIVED BABEL BGP ISIS OSPF RIP EIGRP".Split(' '));
        abi.Verify();

        static string[] Names(string prefix, string flags) => ["0", .. flags.Split(' ').Select(flag => prefix + flag)];
    }

    [Test]
    public void Entries_are_set_and_listed_with_enumerations()
    {
        using NetworkNamespace ns = NetworkNamespace.CreateUnpinned();
        using Rtnetlink links = Rtnetlink.Open(ns);
        links.Execute(new RtnetlinkBatch().SetUp("lo").AddRoute(new RouteEntry
        {
            Destination = IPNetwork.Parse("10.0.0.0/8"),
            Table = 7,
            RouteType = RouteType.Blackhole,
            RouteProtocol = RouteProtocol.Bgp,
            RouteScope = AddressScope.Universe,
        }));

        (LinkEntry lo, RouteEntry route) = (links.GetLink("lo"), links.GetRoutes(7).Single());
        AddressEntry address = links.GetAddresses().Single(entry => entry.Address.Equals(IPAddress.Loopback));
        Assert.That(lo.LinkFlags, Is.EqualTo(LinkFlags.Up | LinkFlags.Loopback | LinkFlags.Running | LinkFlags.LowerUp));
        Assert.That(lo.OperState, Is.EqualTo(LinkOperState.Unknown));
        Assert.That((address.AddressScope, address.AddressFlags), Is.EqualTo((AddressScope.Host, AddressFlags.Permanent)));
        Assert.That((route.RouteType, route.RouteProtocol), Is.EqualTo((RouteType.Blackhole, RouteProtocol.Bgp)));
    }
}
