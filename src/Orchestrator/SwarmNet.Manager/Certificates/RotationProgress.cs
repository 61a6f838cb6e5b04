using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>Which nodes a rotation of the root still waits for. Pure.</summary>
public sealed class RotationProgress
{
    private readonly RootCA _root;
    private readonly ByteString _subject;
    private readonly ByteString _key;

    private RotationProgress(RootCA root)
    {
        using var next = X509Certificate2.CreateFromPem(root.RootRotation.CaCert.ToStringUtf8());
        (_root, _subject, _key) = (root, ByteString.CopyFrom(next.SubjectName.RawData), ByteString.CopyFrom(next.PublicKey.ExportSubjectPublicKeyInfo()));
    }

    /// <summary>Null while the root does not rotate.</summary>
    public static RotationProgress? Of(Cluster? cluster) => cluster?.RootCa is { RootRotation: not null } root ? new RotationProgress(root) : null;

    /// <summary>The node says that it uses a certificate of the next root, and no other one is on its way to it.</summary>
    public bool HasMoved(Node node) =>
        node.Description?.TlsInfo is { } tls && tls.CertIssuerSubject.Equals(_subject) && tls.CertIssuerPublicKey.Equals(_key)
        && node.Certificate?.Certificate_.Span.EndsWith(_root.RootRotation.CrossSignedCaCert.Span) == true;

    /// <summary>The node has not heard yet that the rotation before this one is over, and would not know a manager that has moved.</summary>
    internal bool TrustsEarlierRoot(Node node) => node.Description?.TlsInfo?.TrustRoot is { IsEmpty: false } trusted && !trusted.Equals(_root.CaCert);
}
