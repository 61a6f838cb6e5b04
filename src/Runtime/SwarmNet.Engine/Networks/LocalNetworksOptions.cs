using SwarmNet.Overlay;
using SwarmNet.Overlay.Gateway;

namespace SwarmNet.Engine.Networks;

/// <summary>Where <see cref="LocalNetworks"/> keep what they know and make.</summary>
public sealed record LocalNetworksOptions
{
    /// <summary>Folder of the networks that people made; made if missing.</summary>
    public required string StateFolder { get; init => field = Path.GetFullPath(value); }

    /// <summary>Folder of the bind mounts that keep namespaces; made if missing.</summary>
    public required string NamespaceFolder { get; init => field = Path.GetFullPath(value); }

    /// <summary>Where the subnets of networks come from that are given none.</summary>
    public IReadOnlyList<SubnetPool> AddressPools { get; init; } = SubnetPool.Defaults;

    /// <summary>The host's resolver configuration, of which containers get search list, options and upstream servers.</summary>
    public string ResolvConfPath { get; init; } = "/etc/resolv.conf";

    /// <summary>Driver options of new networks that do not set them, by driver.</summary>
    public IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> DefaultOptions { get; init; } =
        new Dictionary<string, IReadOnlyDictionary<string, string>>();

    /// <summary>The subnet that is set for the default bridge, which no other network may overlap; null when none is set.</summary>
    public IPv4Prefix? BridgeSubnet { get; init; }
}
