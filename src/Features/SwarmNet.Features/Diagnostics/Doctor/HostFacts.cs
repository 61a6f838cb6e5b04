using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Network;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Firewall;
using SwarmNet.Engine.Ports;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Encryption;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Features.Diagnostics.Doctor;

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

    /// <summary>What its kernel lacks that only some services need.</summary>
    public IReadOnlyList<KernelLack>? OptionalLacks { get; init; }

    /// <summary>What its firewall blocks.</summary>
    public IReadOnlyList<FirewallBlock>? FirewallBlocks { get; init; }

    /// <summary>Why parts of its firewall could not be read.</summary>
    public IReadOnlyList<string>? FirewallErrors { get; init; }

    /// <summary>Whether its overlay networks use the fast path.</summary>
    public FastPathStatus? FastPath { get; init; }

    /// <summary>What to do about a container's log that takes much of the disk; null without one.</summary>
    [System.Text.Json.Serialization.JsonInclude]
    internal string? LogRemedy { get; init; }

    /// <summary>Of a manager: the sentence that says that its disk does not finish a write.</summary>
    [System.Text.Json.Serialization.JsonInclude]
    internal string? DiskStall { get; init; }

    /// <summary>Whether the state folder's file system refuses writes, as it does after an I/O error.</summary>
    [System.Text.Json.Serialization.JsonInclude]
    internal bool IsDiskBroken { get; init; }

    /// <summary>How long it tracks the ended connections of published ports.</summary>
    [System.Text.Json.Serialization.JsonInclude]
    internal TimeWaitMode TimeWait { get; init; }

    /// <summary>What a task's sandbox can reach.</summary>
    [System.Text.Json.Serialization.JsonInclude]
    internal TaskOutcomes? Outcomes { get; init; }

    /// <summary>The names of its <see cref="BridgedContainers"/>.</summary>
    [System.Text.Json.Serialization.JsonInclude]
    internal IReadOnlyList<string>? Bridged { get; init; }

    /// <summary>Looks at this host. Kernel features are tried in a scratch namespace.</summary>
    /// <param name="version">Of the daemon.</param>
    /// <param name="folder">The state folder.</param>
    /// <param name="subnets">What the host's addresses are compared with.</param>
    /// <param name="encrypted">The family of the tunnels where the swarm has encrypted networks; null where it has none.</param>
    public static HostFacts Read(string version, string folder, IEnumerable<IPNetwork> subnets, AddressFamily? encrypted)
    {
        var lacks = KernelSupport.FindMissing().Select(Lack).ToList();
        if (HasReadOnlySysctls())
        {
            lacks.Add(new KernelLack(
                "its /proc/sys is read-only, so it cannot set up networks",
                "mount it read-write, which in a container takes nesting (LXC) or --privileged (Docker)"));
        }

        if (!PortKernel.CanReachOverlay)
        {
            lacks.Add(new KernelLack(
                "its kernel does not let nftables rewrite packets in a user namespace, so its routing mesh does not work",
                "run the node in a virtual machine or a privileged container, or publish ports with mode=host"));
        }

        if (encrypted is { } family && EncryptionProbe.WhatIsMissing(family) is { } missing)
        {
            lacks.Add(new KernelLack($"it cannot run tasks on encrypted networks: {missing}", "use a kernel that has it"));
        }

        // After an upgrade, the host keeps its ingress address until the connections that use it have ended.
        using var host = Rtnetlink.Open();
        var links = host.GetLinks();
        var own = host.FindLink(OverlayNetworks.IngressInterface)?.Index;
        var addresses = host.GetAddresses().Where(address => address.Link != own).ToList();
        var collisions = subnets.Distinct()
            .Select(subnet => KeyValuePair.Create($"{subnet}", HostRoutes.FindCollision(subnet, addresses, links)));
        var disk = new DriveInfo(folder);
        var found = collisions.Where(collision => collision.Value is not null).ToDictionary();
        return new HostFacts(version, folder, disk.AvailableFreeSpace, disk.TotalSize, lacks, found)
        {
            OptionalLacks = Cgroups.HasMemory ? [] : [new("it has no memory cgroup, so it cannot limit memory", Cgroups.MemoryRemedy)],
        };
    }

    /// <summary>These facts, and what the host's firewall does with the swarm's traffic.</summary>
    /// <param name="ports">What other nodes send: <c>2377/tcp</c>, <c>4789/udp</c>, <c>esp</c>.</param>
    /// <param name="address">This node's data path address.</param>
    /// <exception cref="ArgumentException">A port has another form.</exception>
    public HostFacts WithFirewall(IEnumerable<string> ports, IPAddress address)
    {
        var parsed = ports.Select(port => HostPort.Parse(port) ?? throw new ArgumentException($"\"{port}\" is no port such as 2377/tcp"));
        var (blocks, errors) = FirewallCheck.Run([.. parsed], address);
        return this with { FirewallBlocks = blocks, FirewallErrors = errors };
    }

    internal static KernelLack Lack(KernelFeature feature) =>
        new($"its kernel has no {feature.Name} support ({feature.Config})", $"`modprobe {feature.Module}`, or use a kernel that has it");

    /// <summary>Tries a write, because ext4 does not always show in its mount flags that it has stopped.</summary>
    internal static bool RefusesWrites(string folder)
    {
        try
        {
            File.Create(Path.Combine(folder, $".doctor-{Path.GetRandomFileName()}"), bufferSize: 1, FileOptions.DeleteOnClose).Dispose();
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk has a finding of its own.
            return (Linux.Errno)e.HResult is Linux.Errno.EROFS or Linux.Errno.EIO;
        }
    }

    /// <summary>A process that may not read the host's rules has made none.</summary>
    internal static TimeWaitMode ReadTimeWait()
    {
        try
        {
            return TrackingPolicy.ReadTimeWait(host: null);
        }
        catch (Exception e) when (e is Netlink.NetlinkException or Linux.LinuxException)
        {
            return TimeWaitMode.Host;
        }
    }

    private static bool HasReadOnlySysctls()
    {
        try
        {
            File.OpenHandle("/proc/sys/net/ipv4/ip_forward", FileMode.Open, FileAccess.Write, FileShare.ReadWrite).Dispose();
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.HResult == (int)Linux.Errno.EROFS;
        }
    }
}

/// <summary>Something that a kernel cannot do, and what to do about it.</summary>
public sealed record KernelLack(string Text, string Cure);
