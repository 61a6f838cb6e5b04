using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Network;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Encryption;

namespace SwarmNet.Agent.Doctor;

/// <summary>What a node tells the doctor of itself.</summary>
/// <param name="Version">Of its daemon.</param>
/// <param name="Folder">Its state folder.</param>
/// <param name="FreeBytes">Of that folder's file system.</param>
/// <param name="TotalBytes">Of the same.</param>
/// <param name="Lacks">What its kernel lacks.</param>
/// <param name="Collisions">By subnet, the address or route of the host that overlaps it, in words.</param>
public sealed record HostFacts(string Version, string Folder, long FreeBytes, long TotalBytes, IReadOnlyList<KernelLack> Lacks, IReadOnlyDictionary<string, string?> Collisions)
{
    /// <summary>Of a manager: the secrets and configs that have no data in its copy of the store.</summary>
    public IReadOnlyList<string>? EmptyFiles { get; init; }

    /// <summary>Looks at this host. Kernel features are tried in a scratch namespace.</summary>
    /// <param name="version">Of the daemon.</param>
    /// <param name="folder">The state folder.</param>
    /// <param name="subnets">What the host's addresses and routes are compared with.</param>
    /// <param name="encrypted">The family of the tunnels where the swarm has encrypted networks; null where it has none.</param>
    public static HostFacts Read(string version, string folder, IEnumerable<IPNetwork> subnets, AddressFamily? encrypted)
    {
        var lacks = KernelSupport.FindMissing().Select(Lack).ToList();
        if (encrypted is { } family && EncryptionProbe.WhatIsMissing(family) is { } missing)
        {
            lacks.Add(new KernelLack($"it cannot run tasks on encrypted networks: {missing}", "use a kernel that has it"));
        }

        // The host has an address on the ingress network on purpose.
        using var host = Rtnetlink.Open();
        var links = host.GetLinks();
        var own = host.FindLink(OverlayNetworks.IngressInterface)?.Index;
        var routes = host.GetRoutes().Where(route => route.Link != own).ToList();
        var addresses = host.GetAddresses().Where(address => address.Link != own).ToList();
        var collisions = subnets.Distinct().Select(subnet => KeyValuePair.Create($"{subnet}", HostRoutes.FindCollision(subnet, routes, addresses, links)));
        var disk = new DriveInfo(folder);
        return new HostFacts(version, folder, disk.AvailableFreeSpace, disk.TotalSize, lacks, collisions.Where(collision => collision.Value is not null).ToDictionary());
    }

    internal static KernelLack Lack(KernelFeature feature) =>
        new($"its kernel has no {feature.Name} support ({feature.Config})", $"'modprobe {feature.Module}', or use a kernel that has it");
}

/// <summary>Something that a kernel cannot do, and what to do about it.</summary>
public sealed record KernelLack(string Text, string Cure);
