using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>For how long, and for whom, a certificate that has expired is still good for its own renewal. Pure.</summary>
internal static class CertificateGrace
{
    public const string Label = "swarmnet.cert-grace";

    /// <summary>How long a certificate lasts that a manager has signed for itself: until there is a leader to sign one.</summary>
    private static readonly TimeSpan s_stopgap = TimeSpan.FromHours(1);

    public static TimeSpan Of(ClusterSpec? spec) => KnownLabels.CertGrace.ReadOrDefault(spec?.Annotations?.Labels)!.Value;

    /// <summary>Whether a certificate that ends at <paramref name="end"/> may be renewed without TLS taking it.</summary>
    public static bool Covers(ClusterSpec? spec, DateTimeOffset end, DateTimeOffset now) => Of(spec) is var grace && grace > TimeSpan.Zero && now - end <= grace;

    /// <summary>The certificate that a request shows as expired, once it is known to be this swarm's and the caller's. Throws PermissionDenied.</summary>
    public static (PeerIdentity Peer, ByteString Digest) Admit(IssueNodeCertificateRequest request, Cluster cluster, DateTimeOffset now)
    {
        using var expired = ExpiredProof.Verify(request.ExpiredCertificate.Span, request.ExpiredSignature.Span, request.Csr.Span, TrustRoot.Parse(cluster.RootCa.CaCert.Span));
        if (expired is null || !PeerIdentity.TryParse(expired, out var peer))
        {
            throw Denied("the expired certificate is not of this swarm's root, or its key has not signed the request");
        }

        return Covers(cluster.Spec, expired.NotAfter, now)
            ? (peer, Digest(expired))
            : throw Denied($"the certificate expired at {expired.NotAfter.ToUniversalTime():u}, longer ago than --cert-grace allows");
    }

    /// <summary>
    /// Throws PermissionDenied unless the digest is that of the node's last certificate, or of the one before while the last has opened no session. So a key
    /// that the node has replaced, in an old copy of its disk for example, is worth nothing.
    /// </summary>
    public static void CheckLast(Node node, ByteString digest)
    {
        if (!digest.Equals(Digest(node.Certificate)) && !digest.Equals(node.Certificate?.PreviousDigest))
        {
            throw Denied($"the expired certificate is not the last one of node {node.Id}");
        }
    }

    /// <summary>What the certificate after <paramref name="stored"/> remembers: the last one that the node is known to have had.</summary>
    public static ByteString Previous(Certificate? stored) => stored is { PreviousDigest.IsEmpty: false } ? stored.PreviousDigest : Digest(stored);

    /// <summary>
    /// What a manager signs for itself when its certificate has expired, so that managers that were all off can elect a leader; null when it need not or may
    /// not. Its store may be behind: so root and chain stay as they are, and the key is the one that signed before.
    /// </summary>
    public static NodeCertificate? Stopgap(NodeCertificate own, StoreView view, DateTimeOffset now)
    {
        if (own.NotAfter >= now || view.Cluster is not { } cluster || !Covers(cluster.Spec, own.NotAfter, now)
            || view.Nodes.Get(own.Identity.NodeId) is not { Role: NodeRole.Manager } || Authorizer.CheckMember(own.Identity, cluster).StatusCode != StatusCode.OK)
        {
            return null;
        }

        foreach (var issuer in new[] { Issuer.Signing(cluster.RootCa, null), Issuer.Trusted(cluster.RootCa, null) }.Where(issuer => !issuer.Key.IsEmpty))
        {
            using var root = issuer.Load();
            if (root.Prolong(own, now + s_stopgap) is { } prolonged)
            {
                return prolonged.NotAfter > now ? prolonged : null;
            }
        }

        return null;
    }

    private static ByteString Digest(X509Certificate2 certificate) => ByteString.CopyFrom(SHA256.HashData(certificate.RawDataMemory.Span));

    private static ByteString Digest(Certificate? stored)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(stored?.Certificate_.ToStringUtf8());
            return Digest(certificate);
        }
        catch (CryptographicException)
        {
            return ByteString.Empty;
        }
    }

    private static RpcException Denied(string reason) => new(new Status(StatusCode.PermissionDenied, $"Permission denied: {reason}"));
}
