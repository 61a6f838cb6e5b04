using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using SwarmNet.Ca;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>Roots that an administrator might give, and what tests do with a swarm's CA settings.</summary>
internal static class TestRoots
{
    public static (ByteString Certificate, ByteString Key) Make(AsymmetricAlgorithm? key = null, int days = 3650, bool isCa = true, int? pathLength = null, bool hasKeyId = true)
    {
        key ??= ECDsa.Create(ECCurve.NamedCurves.nistP384);
        var request = key is RSA rsa
            ? new CertificateRequest("CN=given, O=example", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new CertificateRequest("CN=given, O=example", (ECDsa)key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, pathLength is not null, pathLength ?? 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        if (hasKeyId)
        {
            request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        }

        using var root = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(days));
        return (ByteString.CopyFromUtf8(root.ExportCertificatePem() + "\n"), ByteString.CopyFromUtf8(key.ExportPkcs8PrivateKeyPem() + "\n"));
    }

    public static Task<Cluster> ChangeAsync(this ControlApi control, ClusterStore store, Action<ClusterSpec> change)
    {
        var cluster = store.View.Cluster!;
        var spec = cluster.Spec.Clone();
        change(spec);
        return control.UpdateClusterAsync(null, cluster.Meta.Version.Index, spec, default, default);
    }

    public static Task<Cluster> ChangeAsync(this SwarmManager manager, Action<ClusterSpec> change) => manager.Control.ChangeAsync(manager.Store, change);

    /// <summary>What a node's session would tell the leader.</summary>
    public static Task ReportAsync(this ClusterStore store, NodeCertificate certificate) => store.UpdateAsync(
        transaction =>
        {
            var node = transaction.View.Nodes.Get(certificate.Identity.NodeId)!.Clone();
            node.Description = new NodeDescription { TlsInfo = certificate.TlsInfo };
            transaction.Update(node);
        },
        default);
}
