using System.Net;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Features.Bench.Reports;

/// <summary>The network interface that a host is measured on.</summary>
/// <param name="Name">The interface's name.</param>
/// <param name="Mtu">In bytes.</param>
/// <param name="Speed">In Mbit/s; 0 if the driver does not tell.</param>
/// <param name="Offloads">See <see cref="Ethtool.Offloads"/>.</param>
internal sealed record BenchLink(string Name, int Mtu, int Speed, IReadOnlyDictionary<string, bool>? Offloads = null)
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
