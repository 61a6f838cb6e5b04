using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace SwarmNet.Ca;

/// <summary>What a root certificate that somebody gives must be, so that every node, a stock engine too, can trust it and it can be replaced again. Pure.</summary>
public static class RootRules
{
    private const int MaxBytes = 16 * 1024;

    // SHA-256, -384 and -512 with RSA (PKCS#1) and with ECDSA: what SwarmKit takes.
    private static readonly string[] s_signatures =
        ["1.2.840.113549.1.1.11", "1.2.840.113549.1.1.12", "1.2.840.113549.1.1.13", "1.2.840.10045.4.3.2", "1.2.840.10045.4.3.3", "1.2.840.10045.4.3.4"];

    /// <summary>The one self-signed certificate of the text, as PEM without anything around it. Throws <see cref="CaException"/>.</summary>
    public static byte[] Normalize(ReadOnlySpan<byte> pem) =>
        pem.Length > MaxBytes ? throw new CaException($"a CA certificate has at most {MaxBytes} bytes")
        : TrustRoot.Parse(pem).Certificates is [var only] ? Encoding.ASCII.GetBytes(only.ExportCertificatePem() + "\n")
        : throw new CaException("the desired CA certificate cannot contain multiple certificates");

    /// <summary>Null when the certificate can become a swarm's root, else a sentence.</summary>
    public static string? Check(X509Certificate2 root, DateTimeOffset now)
    {
        using var ecdsa = root.GetECDsaPublicKey();
        using var rsa = root.GetRSAPublicKey();
        var constraints = root.Extensions.OfType<X509BasicConstraintsExtension>().FirstOrDefault();
        var signs = root.Extensions.OfType<X509KeyUsageExtension>().All(usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign));
        return constraints is not { CertificateAuthority: true } || !signs ? "the desired CA certificate may not sign certificates: it needs CA:TRUE and keyCertSign"
            : constraints is { HasPathLengthConstraint: true, PathLengthConstraint: 0 } ? "the desired CA certificate has pathlen:0 and could never sign its successor: give one without that limit"
            : !root.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any() ? "the desired CA certificate needs a subject key identifier (RFC 5280)"
            : ecdsa is not { KeySize: 256 or 384 or 521 } && rsa is not { KeySize: >= 2048 } ? "the desired CA's key must be ECDSA (P-256, P-384, P-521), or RSA of at least 2048 bits"
            : !s_signatures.Contains(root.SignatureAlgorithm.Value) ? "the desired CA certificate must be signed with SHA-256, SHA-384 or SHA-512"
            : new DateTimeOffset(root.NotBefore) > now ? $"the desired CA certificate is not valid before {root.NotBefore.ToUniversalTime():u}"
            : new DateTimeOffset(root.NotAfter) < now.AddDays(365) ? "CA certificate expires too soon"
            : null;
    }
}
