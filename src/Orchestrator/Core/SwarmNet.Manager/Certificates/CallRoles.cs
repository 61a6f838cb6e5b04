using System.Collections.Frozen;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>Who may call what on a manager's port. A method that is not named here nobody may call.</summary>
internal static class CallRoles
{
    private static readonly string[] s_anybody = [];
    private static readonly string[] s_nodes = [SwarmRoles.Worker, SwarmRoles.Manager];
    private static readonly string[] s_managers = [SwarmRoles.Manager];

    /// <summary>Roles by the method's path; none = anybody, even without a certificate.</summary>
    public static FrozenDictionary<string, string[]> ByPath { get; } = new Dictionary<string, string[]>
    {
        ["/docker.swarmkit.v1.CA/GetRootCACertificate"] = s_anybody,
        ["/docker.swarmkit.v1.CA/GetUnlockKey"] = s_managers,
        ["/docker.swarmkit.v1.NodeCA/IssueNodeCertificate"] = s_anybody,
        ["/docker.swarmkit.v1.NodeCA/NodeCertificateStatus"] = s_anybody,
        ["/docker.swarmkit.v1.Dispatcher/Session"] = s_nodes,
        ["/docker.swarmkit.v1.Dispatcher/Heartbeat"] = s_nodes,
        ["/docker.swarmkit.v1.Dispatcher/UpdateTaskStatus"] = s_nodes,
        ["/docker.swarmkit.v1.Dispatcher/Assignments"] = s_nodes,
        ["/docker.swarmkit.v1.ResourceAllocator/AttachNetwork"] = s_nodes,
        ["/docker.swarmkit.v1.ResourceAllocator/DetachNetwork"] = s_nodes,
        ["/docker.swarmkit.v1.LogBroker/ListenSubscriptions"] = s_nodes,
        ["/docker.swarmkit.v1.LogBroker/PublishLogs"] = s_nodes,
        ["/swarmnet.v1.Heartbeats/StreamHeartbeats"] = s_nodes,
        ["/swarmnet.v1.ImageBroker/ListenImageRequests"] = s_nodes,
        ["/swarmnet.v1.ImageBroker/OfferImages"] = s_nodes,
        ["/swarmnet.v1.ImageBroker/PublishImage"] = s_nodes,
        ["/swarmnet.v1.ImageBroker/FindImage"] = s_nodes,
        ["/swarmnet.v1.ImageBroker/FetchImage"] = s_nodes,
        ["/swarmnet.v1.TunnelBroker/ListenTunnelRequests"] = s_nodes,
        ["/swarmnet.v1.TunnelBroker/RequestTunnel"] = s_managers,
        ["/swarmnet.v1.Tunnel/Carry"] = s_nodes,
        ["/swarmnet.v1.VolumeCatalog/ReportVolumes"] = s_nodes,
        ["/swarmnet.v1.VolumeCatalog/RenewVolumeLeases"] = s_nodes,
        ["/swarmnet.v1.FloatingReports/ReportFloating"] = s_nodes,
        ["/swarmnet.v1.WireGuardDirectory/WatchWireGuard"] = s_nodes,
        ["/swarmnet.v1.WireGuardDirectory/ReportWireGuard"] = s_nodes,
        ["/swarmnet.v1.FailedJoins/WithdrawJoin"] = s_nodes,
        ["/swarmnet.v1.NodeSwitch/AnnounceSwitch"] = s_nodes,
        ["/docker.swarmkit.v1.Health/Check"] = s_managers,
        ["/docker.swarmkit.v1.RaftMembership/Join"] = s_managers,
    }.ToFrozenDictionary(StringComparer.Ordinal);
}
