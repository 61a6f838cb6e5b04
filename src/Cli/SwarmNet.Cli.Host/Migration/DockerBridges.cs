using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;

namespace SwarmNet.Cli.Migration;

/// <summary>
/// The links of Docker's bridge networks. A stopped Docker leaves them on the host, where they hold the subnets that the networks' copies
/// need. It creates missing ones when it starts, as after a reboot.
/// </summary>
internal static class DockerBridges
{
    public static bool Has(EngineNetwork network) => NetworkRequest.IsLocal(network) && network.Driver == "bridge";

    public static string NameOf(EngineNetwork network) => $"br-{string.Concat(network.ID.Take(12))}";

    /// <summary>Another link's subnet that overlaps those of a bridge network; null if there is none.</summary>
    public static string? FindCollision(EngineNetwork network)
    {
        using var host = Rtnetlink.Open();
        var own = host.FindLink(NameOf(network))?.Index;
        List<AddressEntry> addresses = [.. host.GetAddresses().Where(address => address.Link != own)];
        return NetworkRequest.Subnets(network).Select(subnet => HostRoutes.FindCollision(subnet, addresses, host.GetLinks()))
            .FirstOrDefault(collision => collision is not null);
    }

    public static void Remove(IEnumerable<string> names)
    {
        using var host = Rtnetlink.Open();
        foreach (var name in names)
        {
            host.Execute(new RtnetlinkBatch().DeleteLink(name, ignoreMissing: true));
        }
    }
}
