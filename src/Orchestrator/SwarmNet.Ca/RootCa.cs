using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

/// <summary>A swarm's certificate authority: root certificate and key. Signs the certificates of nodes. Pure: time comes in as an argument.</summary>
public sealed class RootCa : IDisposable
{
    /// <summary>Validity of node certificates unless the cluster says otherwise: 90 days.</summary>
    public static readonly TimeSpan DefaultNodeValidity = TimeSpan.FromHours(2160);

    /// <summary>Shorter validities are taken for a mistake, and the default is used.</summary>
    public static readonly TimeSpan MinNodeValidity = TimeSpan.FromHours(1);

    private static readonly TimeSpan s_rootValidity = TimeSpan.FromSeconds(630_720_000);
    private static readonly TimeSpan s_rootBackdate = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_nodeBackdate = TimeSpan.FromHours(1);
    internal const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    internal const string ClientAuth = "1.3.6.1.5.5.7.3.2";
    internal const string ServerSubject = "CN=swarm-api";
    private const string EcPublicKey = "1.2.840.10045.2.1";
    private const int MaxCsrBytes = 16 * 1024;

    private readonly X509Certificate2 _certificate;
    private readonly AsymmetricAlgorithm _key;

    private RootCa(X509Certificate2 certificate, AsymmetricAlgorithm key, byte[] certificatePem, byte[] keyPem)
    {
        _certificate = certificate;
        _key = key;
        CertificatePem = certificatePem;
        KeyPem = keyPem;
    }

    /// <summary>The root certificate, the exact bytes that are stored, served, and covered by join tokens.</summary>
    public ReadOnlyMemory<byte> CertificatePem { get; }

    /// <summary>The private key as PEM. A secret.</summary>
    public ReadOnlyMemory<byte> KeyPem { get; }

    /// <summary>A new root: P-256, <paramref name="name"/> as its CN, 20 years, valid since five minutes before <paramref name="now"/>.</summary>
    public static RootCa Create(DateTimeOffset now, string name = SwarmRoles.CA)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var notBefore = now - s_rootBackdate;
        var certificate = request.CreateSelfSigned(notBefore, notBefore + s_rootValidity);

        // The export has no final newline; it is added once, here, and the bytes are kept from then on.
        return new RootCa(
            certificate, key, Encoding.ASCII.GetBytes(certificate.ExportCertificatePem() + "\n"), Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem() + "\n"));
    }

    /// <summary>A root from the cluster object. Throws <see cref="CaException"/> when the two do not fit.</summary>
    public static RootCa Load(ReadOnlySpan<byte> certificatePem, ReadOnlySpan<byte> keyPem)
    {
        try
        {
            var certificate = X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(certificatePem), Encoding.UTF8.GetString(keyPem));
            AsymmetricAlgorithm key = certificate.GetECDsaPrivateKey() as AsymmetricAlgorithm ?? certificate.GetRSAPrivateKey()
                ?? throw new CaException("The root CA key is neither ECDSA nor RSA.");
            return new RootCa(certificate, key, certificatePem.ToArray(), Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem() + "\n"));
        }
        catch (Exception invalid) when (invalid is CryptographicException or ArgumentException)
        {
            throw new CaException("The root CA certificate and its key are not a PEM pair.", inner: invalid);
        }
    }

    /// <summary>Null when the request is one that can be signed, else a sentence for its sender.</summary>
    public static string? CheckRequest(ReadOnlySpan<byte> csrPem) => ReadRequest(csrPem, out _);

    /// <summary>
    /// The certificate of a node, as PEM with a final newline. Of the request only the public key is taken; subject, names and usages are
    /// ours. Throws <see cref="CaException"/> when <see cref="CheckRequest"/> would refuse it.
    /// </summary>
    public byte[] Sign(ReadOnlySpan<byte> csrPem, PeerIdentity identity, TimeSpan validity, DateTimeOffset now) =>
        Sign(KeyOf(csrPem), identity, now - s_nodeBackdate, now + (validity < MinNodeValidity ? DefaultNodeValidity : validity));

    /// <summary>The same node, key, beginning, chain and trusted root with another end; null when it was not this root that signed it.</summary>
    public NodeCertificate? Prolong(NodeCertificate certificate, DateTimeOffset notAfter)
    {
        if (!certificate.TlsInfo.CertIssuerPublicKey.Span.SequenceEqual(_certificate.PublicKey.ExportSubjectPublicKeyInfo()))
        {
            return null;
        }

        var chain = certificate.Pem.Span[PemEncoding.FindUtf8(certificate.Pem.Span).Location.End..].TrimStart((byte)'\n');
        byte[] pem = [.. Sign(certificate.Certificate.PublicKey, certificate.Identity, certificate.NotBefore, notAfter), .. chain];
        return NodeCertificate.Create(pem, certificate.KeyPem.Span, certificate.Root, requireValidNow: false);
    }

    /// <summary>
    /// This root with an earlier beginning, as PEM. Key, name and end stay, so whatever it has signed stays valid under the new one.
    /// </summary>
    public byte[] Backdate(DateTimeOffset now)
    {
        var request = new CertificateRequest(_certificate.SubjectName, _certificate.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in _certificate.Extensions.Where(extension => extension is not X509AuthorityKeyIdentifierExtension))
        {
            request.CertificateExtensions.Add(extension);
        }

        using var certificate = Issue(request, now - s_nodeBackdate, _certificate.NotAfter);
        return Encoding.ASCII.GetBytes(certificate.ExportCertificatePem() + "\n");
    }

    /// <summary>Another root as an intermediate of this one, as PEM: whoever trusts this one then takes what that one signs.</summary>
    public byte[] CrossSign(X509Certificate2 other)
    {
        var request = new CertificateRequest(other.SubjectName, other.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in other.Extensions.Where(extension => extension is not X509AuthorityKeyIdentifierExtension))
        {
            request.CertificateExtensions.Add(extension);
        }

        using var certificate = Issue(request, other.NotBefore, other.NotAfter);
        return Encoding.ASCII.GetBytes(certificate.ExportCertificatePem() + "\n");
    }

    /// <summary>A certificate with a new key for a server of the Engine API, valid for <see cref="DefaultNodeValidity"/>. It names no node, and no client can use it.</summary>
    public X509Certificate2 IssueForServer(IEnumerable<string> hosts, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = IssueLeaf(new CertificateRequest(ServerSubject, key, HashAlgorithmName.SHA256), hosts, [new Oid(ServerAuth)], now - s_nodeBackdate, now + DefaultNodeValidity);
        return certificate.CopyWithPrivateKey(key);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
    }

    /// <summary>The key of a request. Throws <see cref="CaException"/> when <see cref="CheckRequest"/> would refuse it.</summary>
    internal static PublicKey KeyOf(ReadOnlySpan<byte> csrPem) => ReadRequest(csrPem, out var key) is { } refusal ? throw new CaException(refusal) : key!;

    /// <summary>This root's request to be signed by another one, as PEM.</summary>
    internal byte[] CreateSigningRequest() =>
        Encoding.ASCII.GetBytes(new CertificateRequest(_certificate.SubjectName, _certificate.PublicKey, HashAlgorithmName.SHA256).CreateSigningRequestPem(Signer()));

    private byte[] Sign(PublicKey key, PeerIdentity identity, DateTimeOffset notBefore, DateTimeOffset notAfter)
    {
        // The builder encodes its parts in reverse of the calls: on the wire this is O, OU, CN.
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(identity.NodeId);
        subject.AddOrganizationalUnitName(identity.Role);
        subject.AddOrganizationName(identity.ClusterId);

        // Both usages for workers too: a joining engine verifies its own certificate as a server's.
        using var certificate = IssueLeaf(
            new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256), identity.Names, [new Oid(ServerAuth), new Oid(ClientAuth)], notBefore, notAfter);
        return Encoding.ASCII.GetBytes(certificate.ExportCertificatePem() + "\n");
    }

    private X509Certificate2 IssueLeaf(CertificateRequest request, IEnumerable<string> hosts, OidCollection usages, DateTimeOffset notBefore, DateTimeOffset notAfter)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        var extensions = request.CertificateExtensions;
        extensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment, critical: true));
        extensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        extensions.Add(new X509BasicConstraintsExtension(certificateAuthority: false, false, 0, critical: true));
        extensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        extensions.Add(names.Build());
        var rootEnd = new DateTimeOffset(_certificate.NotAfter);
        return Issue(request, notBefore, notAfter < rootEnd ? notAfter : rootEnd);
    }

    private X509Certificate2 Issue(CertificateRequest request, DateTimeOffset notBefore, DateTimeOffset notAfter)
    {
        // Roots share their name, and only this tells OpenSSL which of them has signed. Docker accepts a root without a key identifier.
        var hasKeyId = _certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any();
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            _certificate, includeKeyIdentifier: hasKeyId, includeIssuerAndSerial: !hasKeyId));
        Span<byte> serial = stackalloc byte[16];
        RandomNumberGenerator.Fill(serial);
        serial[0] &= 0x7f;
        return request.Create(_certificate.SubjectName, Signer(), notBefore, notAfter, serial);
    }

    private X509SignatureGenerator Signer() => _key is RSA rsa
        ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
        : X509SignatureGenerator.CreateForECDsa((ECDsa)_key);

    private static string? ReadRequest(ReadOnlySpan<byte> csrPem, out PublicKey? key)
    {
        key = null;
        if (csrPem.IsEmpty || csrPem.Length > MaxCsrBytes)
        {
            return "the certificate signing request is empty or too large";
        }

        try
        {
            // Loading checks the request's own signature, so the sender has the key.
            var request = CertificateRequest.LoadSigningRequestPem(Encoding.UTF8.GetString(csrPem), HashAlgorithmName.SHA256);
            using var rsa = request.PublicKey.GetRSAPublicKey();
            if (request.PublicKey.Oid.Value != EcPublicKey && rsa is not { KeySize: >= 2048 })
            {
                return "the certificate signing request's key must be ECDSA, or RSA of at least 2048 bits";
            }

            key = request.PublicKey;
            return null;
        }
        catch (Exception)
        {
            // Hostile bytes: the framework's readers throw Cryptographic-, Argument-, NotSupported- and ArithmeticException.
            return "the certificate signing request is not valid PKCS#10 in PEM";
        }
    }
}
