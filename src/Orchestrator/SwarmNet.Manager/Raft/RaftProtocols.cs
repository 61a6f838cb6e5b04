using System.Net.Security;
using System.Security.Authentication;
using SwarmNet.Ca;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Raft;

namespace SwarmNet.Manager.Raft;

/// <summary>The ALPN names of Raft's connections between managers. A release below the floor has none of them, so it cannot vote.</summary>
internal static class RaftProtocols
{
    /// <summary>In the order of preference.</summary>
    public static IReadOnlyList<string> All { get; } = [NameOf(FeatureLevel.Current), NameOf(FeatureLevel.Floor)];

    /// <exception cref="NotSupportedException">The handshake has failed with a manager whose stored level is below the floor.</exception>
    /// <exception cref="AuthenticationException">Another node answers.</exception>
    public static async Task<SslStream> ConnectAsync(
        ClusterStore store, string address, string nodeId, NodeCertificate own, CancellationToken cancellationToken)
    {
        try
        {
            return await SwarmTls.ConnectAsync(address, nodeId, own, All, cancellationToken);
        }
        catch (AuthenticationException failure) when (store.View.Nodes.Get(nodeId) is { } node && FeatureLevel.IsBelowFloor(node))
        {
            // The stored level only explains a failure, because after a joint upgrade every stored level is old.
            var subject = $"by its last report, node {Wording.Name(node)}";
            throw new NotSupportedException(FeatureLevel.Refusal(subject, Wording.Plain(FeatureLevel.VersionOf(node))), failure);
        }
    }

    private static string NameOf(uint level) => $"{RaftTransport.ApplicationProtocol}+level-{level}";
}
