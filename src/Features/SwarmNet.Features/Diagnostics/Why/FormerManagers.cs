using System.Net;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>What <c>join</c> and <c>info</c> say of the managers' entries that this host has left behind.</summary>
internal static class FormerManagers
{
    /// <summary>Empty if there are none.</summary>
    public static string Warning(SwarmNodeStatus status, ClusterAccess? cluster)
    {
        var warnings = cluster?.View is { } view && view.Nodes.Get(status.NodeId) is { } own
            ? FormerEntry.Before(own, view.Nodes.All).Where(entry => entry.Votes).Select(entry => $"{entry.Text}: {entry.Remedy}")
            : OfWorker(status);
        return Wording.Plain(string.Join("; ", warnings));
    }

    /// <summary>A worker knows only the managers' addresses, and may share its own with one of them behind a NAT.</summary>
    private static IEnumerable<string> OfWorker(SwarmNodeStatus status) =>
        from manager in status.RemoteManagers
        where manager.NodeId.Length > 0 && manager.NodeId != status.NodeId
        where IPEndPoint.TryParse(manager.Addr, out var end) && $"{end.Address}" == status.NodeAddr && !IPAddress.IsLoopback(end.Address)
        select $"the entry {manager.NodeId} has this host's address, and still counts as a manager: if it is left over from this host, "
            + $"go to a manager and {FormerEntry.Removal(manager.NodeId, votes: true)}";
}
