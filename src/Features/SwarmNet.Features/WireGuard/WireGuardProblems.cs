using SwarmNet.Agent.Network;
using SwarmNet.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>Words what is wrong with a node's WireGuard.</summary>
internal sealed class WireGuardProblems(NodeProblems problems, TimeProvider time)
{
    /// <summary>Finding another path takes less, and so does the managers' verdict on a node that has died.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(25);

    private Dictionary<string, long> _unreachedSince = [];
    private string? _fault;

    public static string OpenPort { get; } = $"allow {PeerMeshOptions.DefaultPort}/udp into the nodes that are not behind NAT and out of "
        + "all nodes, in their own firewalls and in those of their providers";

    /// <summary>The nodes that are not down, and do not answer in the tunnel.</summary>
    public static IEnumerable<WireGuardMember> Unreached(WireGuardPlan plan, PeerMesh? mesh)
    {
        var silent = (mesh?.GetSilentPeers() ?? []).Select(number => (uint)number).ToHashSet();
        return silent.Count == 0 ? []
            : plan.Members.Where(member => member is { IsDown: false, Host: { } host } && silent.Contains(host.Number));
    }

    /// <returns>Whether <paramref name="fault"/> is a new one.</returns>
    public bool Update(string? fault, WireGuardPlan? plan, PeerMesh? mesh)
    {
        problems.Report("WireGuard", fault?.TrimEnd('.'), "fix the cause; the node tries again by itself");
        var unreached = plan is null || fault is not null ? [] : Unreached(plan, mesh).ToList();
        _unreachedSince = unreached.ToDictionary(
            member => member.NodeId, member => _unreachedSince.GetValueOrDefault(member.NodeId, time.GetTimestamp()));
        var names = unreached.Where(member => time.GetElapsedTime(_unreachedSince[member.NodeId]) >= s_grace)
            .Select(member => member.Hostname).ToList();
        problems.Report(
            "WireGuard paths",
            names.Count == 0 ? null : $"there is none to {Wording.Names(names)}",
            $"{OpenPort}, and ping (ICMP echo) on the link {PeerMeshOptions.DefaultLinkName}");
        var isNew = fault is not null && fault != _fault;
        _fault = fault;
        return isNew;
    }

    /// <summary>Why the managers do not take the node's report; empty when they do. Thread-safe.</summary>
    public void Refused(string reason) => problems.Report(
        "WireGuard membership",
        reason.Length == 0 ? null : $"the other nodes do not accept this one: {reason}",
        "leave the swarm and join again; a worker behind NAT then gets an address of its own");
}
