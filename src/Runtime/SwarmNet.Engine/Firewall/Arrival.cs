using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Firewall;

namespace SwarmNet.Engine.Firewall;

/// <summary>An address of the host at which other hosts arrive.</summary>
/// <param name="Link">The link that has it.</param>
/// <param name="Address">The address.</param>
/// <param name="IsUplink">Whether a default route leaves by that link.</param>
internal sealed record Arrival(PacketLink Link, IPAddress Address, bool IsUplink)
{
    public bool IsIPv6 => Address.AddressFamily == AddressFamily.InterNetworkV6;

    /// <summary>Those of this host.</summary>
    public static List<Arrival> Read()
    {
        using var host = Rtnetlink.Open();
        var uplinks = host.GetRoutes().Where(route => route.Destination.PrefixLength == 0).Select(route => route.Link).ToHashSet();
        return
        [
            .. from address in host.GetAddresses()
               where address.Scope == 0
               join link in host.GetLinks().Where(InputGate.Judges) on address.Link equals link.Index
               select new Arrival(new PacketLink(link.Name, link.Index), address.Address, uplinks.Contains(link.Index)),
        ];
    }
}
