using System.Collections.Frozen;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>Who may call what on a manager's port. A method that neither this class nor a feature names is refused.</summary>
internal static class CallRoles
{
    private static readonly string[] s_anybody = [];
    private static readonly string[] s_nodes = [SwarmRoles.Worker, SwarmRoles.Manager];
    private static readonly string[] s_managers = [SwarmRoles.Manager];

    private static readonly Dictionary<string, string[]> s_core = new()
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
        ["/docker.swarmkit.v1.Health/Check"] = s_managers,
        ["/docker.swarmkit.v1.RaftMembership/Join"] = s_managers,
    };

    /// <summary>Roles by the method's path; none = anybody, even without a certificate. Throws if a path is declared twice.</summary>
    public static FrozenDictionary<string, string[]> With(IReadOnlyList<ManagerFeature> features) => s_core
        .Concat(features.SelectMany(feature => feature.NodeCalls, (_, path) => KeyValuePair.Create(path, s_nodes)))
        .Concat(features.SelectMany(feature => feature.ManagerCalls, (_, path) => KeyValuePair.Create(path, s_managers)))
        .ToDictionary().ToFrozenDictionary(StringComparer.Ordinal);
}
