using System.Net;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Features.Bench;

/// <summary>Describes the network interfaces of this host for a report.</summary>
internal static class HostLinks
{
    /// <summary>The interface that has the address; null if none has.</summary>
    public static BenchLink? With(IPAddress address)
    {
        using var links = Rtnetlink.Open();
        var owner = links.GetAddresses().FirstOrDefault(entry => entry.Address.Equals(address));
        if (owner is null || links.FindLink(owner.Link) is not { } link)
        {
            return null;
        }

        return new BenchLink(link.Name, link.Mtu, Ethtool.Speed(link.Name), Ethtool.Offloads(link.Name));
    }
}
