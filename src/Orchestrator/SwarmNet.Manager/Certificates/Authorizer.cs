using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>Who may call what: roles from the certificate, the swarm it belongs to, nodes that were removed. Texts are SwarmKit's.</summary>
internal static class Authorizer
{
    /// <summary>The answer of a manager whose store is still empty.</summary>
    public static Status NotLoaded => new(StatusCode.Unavailable, "This manager has not loaded its swarm yet.");

    /// <summary>The decision, pure. No roles: anybody, with or without a certificate.</summary>
    /// <param name="rolesByPath">The result of <see cref="CallRoles.With"/>.</param>
    /// <param name="path">The method.</param>
    /// <param name="peer">Who calls; null without a certificate.</param>
    /// <param name="cluster">The swarm.</param>
    public static Status Check(IReadOnlyDictionary<string, string[]> rolesByPath, string path, PeerIdentity? peer, Cluster? cluster)
    {
        if (!rolesByPath.TryGetValue(path, out var roles))
        {
            return Denied($"nobody may call {path}");
        }

        if (roles.Length == 0)
        {
            return Status.DefaultSuccess;
        }

        if (cluster is null)
        {
            return NotLoaded;
        }

        if (peer is null)
        {
            return Denied("unable to get peer from context: no client certificates in request");
        }

        if (!roles.Contains(peer.Role))
        {
            return Denied($"remote certificate not part of OUs: [{string.Join(' ', roles)}]");
        }

        return CheckMember(peer, cluster);
    }

    /// <summary>Whether the certificate is one of this swarm's, and its node not removed.</summary>
    public static Status CheckMember(PeerIdentity peer, Cluster cluster)
    {
        if (cluster.BlacklistedCertificates.ContainsKey(peer.NodeId))
        {
            return Denied($"node {peer.NodeId} was removed from swarm");
        }

        return peer.ClusterId == cluster.Id ? Status.DefaultSuccess : Denied($"remote certificate not part of organization: {cluster.Id}");
    }

    /// <summary>A refusal in SwarmKit's words.</summary>
    public static Status Denied(string reason) => new(
        StatusCode.PermissionDenied,
        $"Permission denied: unauthorized peer role: rpc error: code = PermissionDenied desc = Permission denied: {reason}");
}
