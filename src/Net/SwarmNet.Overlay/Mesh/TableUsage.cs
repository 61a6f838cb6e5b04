using System.Globalization;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Mesh;

/// <summary>How full a kernel table is that the clients of published ports fill.</summary>
/// <param name="Name"><see cref="ConnectionTracking"/>, or a set as nft(8) names it: <c>ip swarmnet_collisions owners</c>.</param>
/// <param name="Count">Its entries.</param>
/// <param name="Capacity">The most that it holds; 0 when there is no known limit.</param>
public readonly record struct TableUsage(string Name, long Count, long Capacity)
{
    /// <summary>The name of the kernel's connection tracking table.</summary>
    public const string ConnectionTracking = "conntrack";

    /// <summary>From 0 to 1.</summary>
    public double Share => Capacity > 0 ? Math.Min(1, (double)Count / Capacity) : 0;

    /// <summary>Whether it is at least 80 % full.</summary>
    public bool IsNearlyFull => Share >= 0.8;

    /// <summary>
    /// Reads the tables of a host with a <see cref="RoutingMesh"/>, or of a server with a <see cref="ReturnPath"/>. Before Linux 6.16 that
    /// lists the sets, which takes seconds for a full one.
    /// </summary>
    /// <param name="ns">Null is the namespace of this process.</param>
    /// <exception cref="Netlink.NetlinkException">The kernel refuses, or a table was removed meanwhile.</exception>
    public static IReadOnlyList<TableUsage> Read(NetworkNamespace? ns)
    {
        using var socket = NfTablesSocket.Open(ns);
        List<TableUsage> usages = [OfTracking(ns, socket)];
        foreach ((NfFamily family, string prefix) in (ReadOnlySpan<(NfFamily, string)>)[(NfFamily.Ip, "ip"), (NfFamily.Ip6, "ip6")])
        {
            usages.AddRange(
                from table in socket.GetTables(family)
                where table.Table.Name is RoutingMesh.TableName or ReturnPath.TableName or CollisionTable.TableName
                from entry in socket.GetSets(table.Table)
                where entry.Set.Flags.HasFlag(NfSetFlags.Eval) && entry.Set.Name != Balancing.BusyFlag.Name
                select new TableUsage($"{prefix} {entry.Table.Name} {entry.Set.Name}", socket.CountElements(entry), entry.Set.Size));
        }

        return usages;
    }

    internal static TableUsage OfTracking(NetworkNamespace? ns, NfTablesSocket socket) =>
        new(ConnectionTracking, socket.Conntrack.GetCount(), CapacityOfTracking(ns));

    internal static long CapacityOfTracking(NetworkNamespace? ns) =>
        long.Parse(HostSysctl.TryGet(ns, "net.netfilter.nf_conntrack_max") ?? "0", CultureInfo.InvariantCulture);
}
