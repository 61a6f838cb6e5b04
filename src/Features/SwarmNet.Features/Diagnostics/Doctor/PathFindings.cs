using SwarmNet.Engine.Ports;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>What the probes between nodes mean. Pure.</summary>
internal static class PathFindings
{
    public static IEnumerable<Finding> Of(IReadOnlyList<NodePath> paths, uint dataPort) =>
    [
        .. PathGroup.Fold(paths, path => path.HasFrames, path => path.Heard.LargestBytes <= 0).Select(group => group.ToFinding(
            Finding.Error,
            "overlay",
            $"no overlay frames ({dataPort}/udp) get {group.Way}",
            TrackingRemedy(group) ?? WireGuardFindings.RemedyFor(group)
                ?? $"allow {dataPort}/udp to {group.Names(path => path.To.End!.Address)} in the firewalls of the hosts and between them")),
        .. PathGroup.Fold(paths, Carries, path => !path.Heard.HasOffloaded).Select(group => group.ToFinding(
            Finding.Error,
            "checksum",
            $"no overlay frames with an offloaded checksum get {group.Way}: ping works and TCP does not",
            $"on {group.Names(path => path.From.Name)}: `ethtool -K {Device(group)} tx-checksum-ip-generic off tx-udp_tnl-csum-segmentation off`, also at each boot")),
        .. Ports(paths, PortKind.Manager, "connections to the managers' port"),
        .. Ports(paths, PortKind.GossipTcp, "gossip connections"),
        .. Ports(paths, PortKind.GossipUdp, "gossip pings"),
        .. PathGroup.Fold(paths, Carries, path => path.Heard.LargestBytes < path.FullBytes).Select(Mtu),
    ];

    private static bool Carries(NodePath path) => path.HasFrames && path.Heard.LargestBytes > 0;

    private static string Device(PathGroup group) => group.Paths.Select(path => path.From.End!.Device).Distinct().ToList() is [var one] ? one : "DEVICE";

    private static IEnumerable<Finding> Ports(IReadOnlyList<NodePath> paths, PortKind kind, string what) =>
        PathGroup.Fold(paths, path => path.IsTried(kind), path => !path.Open.Contains(kind)).Select(group => group.ToFinding(
            Finding.Error,
            "port",
            $"no {what} succeed {group.Way}",
            TrackingRemedy(group) ?? (kind == PortKind.Manager ? null : WireGuardFindings.RemedyFor(group)) ?? PortRemedy(group, kind)));

    /// <summary>A full table drops the first packet of every flow, which looks like a firewall.</summary>
    private static string? TrackingRemedy(PathGroup group)
    {
        var isExplained = group.Paths.All(path => IsFull(path.From) || IsFull(path.To));
        return isExplained ? $"make room in {TrackingWatch.Subject} of {group.Names(FullEnd)}, and then try again" : null;

        static string FullEnd(NodePath path) => IsFull(path.To) ? path.To.Name : path.From.Name;

        static bool IsFull(ExaminedNode node) =>
            node.Node.Description?.Problems.Any(problem => problem is { Subject: TrackingWatch.Subject, IsWarning: false }) == true;
    }

    private static string PortRemedy(PathGroup group, PortKind kind)
    {
        var protocol = kind == PortKind.GossipUdp ? "UDP" : "TCP";
        var allow = $"allow {protocol} to {group.Names(path => path.Ports[kind].EndPoint)} in the firewalls";
        return group.Paths.All(path => path.To.Silence is not null)
            ? $"start the host and daemon of {group.Names(path => path.To.Name)}; only if they run already, {allow}"
            : $"{allow}, and check that the daemon is listening there";
    }

    private static Finding Mtu(PathGroup group)
    {
        // A link takes a few bytes more than its MTU, for a VLAN tag, but does not send them.
        var found = group.Paths.Min(path => path.To.End!.Mtu is > 0 and var mtu ? Math.Min(mtu, path.Heard.LargestBytes) : path.Heard.LargestBytes);
        var wanted = group.Paths.Max(path => path.FullBytes);
        return group.ToFinding(
            Finding.Warning,
            "mtu",
            $"the MTU is {found} {group.Way}, and overlay networks need {wanted}: large transfers may stall",
            $"give all links on the path an MTU of {wanted}, or create the overlay networks, ingress too, with --opt {Survey.MtuOption}={found}");
    }
}
