using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

/// <summary>
/// One root of a swarm as a signer: by the external CAs that are named for it, and only when there are none by its key. Every failure is a
/// <see cref="CaException"/>.
/// </summary>
/// <param name="Certificate">The root, PEM.</param>
/// <param name="Key">Its key, PEM; empty when only external CAs have it.</param>
/// <param name="CrossSigned">While the swarm moves to this root: the same signed by the trusted one, which goes with every node's certificate. Else empty.</param>
/// <param name="Config">The swarm's external CAs, and the validity of certificates.</param>
public sealed record Issuer(ByteString Certificate, ByteString Key, ByteString CrossSigned, CAConfig? Config)
{
    // OpenSSL checks a key when it loads it, which costs more than a signature. A loaded root lives as long as the bytes of its key.
    private static readonly ConditionalWeakTable<ByteString, RootCa> s_loaded = [];

    /// <summary>The external CAs of this root.</summary>
    public IReadOnlyList<ExternalCA> Servers => [.. Config?.ExternalCas.Where(server => server.CaCert.Equals(Certificate)) ?? []];

    /// <summary>The root that the nodes trust.</summary>
    public static Issuer Trusted(RootCA root, CAConfig? config) => new(root.CaCert, root.CaKey, ByteString.Empty, config);

    /// <summary>The root that signs for nodes: during a rotation the next one.</summary>
    public static Issuer Signing(RootCA root, CAConfig? config) =>
        root.RootRotation is { } next ? new(next.CaCert, next.CaKey, next.CrossSignedCaCert, config) : Trusted(root, config);

    /// <summary>A node's certificate with its chain, as PEM.</summary>
    /// <param name="csrPem">Its request.</param>
    /// <param name="identity">Who it is.</param>
    /// <param name="own">What this manager shows to external CAs.</param>
    /// <param name="now">The time.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<byte[]> SignAsync(ReadOnlyMemory<byte> csrPem, PeerIdentity identity, NodeCertificate? own, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (Client(own) is not { } client)
        {
            var root = LoadShared();
            var validity = Config?.NodeCertExpiry?.ToTimeSpan() ?? RootCa.DefaultNodeValidity;
            lock (root)
            {
                return [.. root.Sign(csrPem.Span, identity, validity, now), .. CrossSigned.Span];
            }
        }

        // The node wrote the request, and a server may copy from it whatever it asks for.
        var key = RootCa.KeyOf(csrPem.Span);
        using var leaf = await client.SignAsync(
            new CfsslRequest(csrPem, identity.Names, identity),
            signed => !PeerIdentity.TryParse(signed, out var named) || named != identity ? $"its subject is \"{signed.Subject}\""
                : WrongLeaf(signed, key, identity.Names, [RootCa.ServerAuth, RootCa.ClientAuth]),
            cancellationToken);
        return [.. Pem(leaf), .. CrossSigned.Span];
    }

    /// <summary>A certificate with a new key for a server of the Engine API, by its names and addresses. It names no node.</summary>
    public async Task<X509Certificate2> IssueForServerAsync(IReadOnlyList<string> hosts, NodeCertificate? own, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (Client(own) is not { } client)
        {
            using var root = Load();
            return root.IssueForServer(hosts, now);
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(RootCa.ServerSubject, key, HashAlgorithmName.SHA256);
        using var leaf = await client.SignAsync(
            new CfsslRequest(Encoding.ASCII.GetBytes(request.CreateSigningRequestPem()), hosts), signed => WrongLeaf(signed, request.PublicKey, hosts, [RootCa.ServerAuth]), cancellationToken);
        return leaf.CopyWithPrivateKey(key);
    }

    /// <summary>The root <paramref name="next"/> as an intermediate of this one, PEM. By the key where there is one; an external CA needs a request signed by that of <paramref name="next"/>.</summary>
    public async Task<byte[]> CrossSignAsync(Issuer next, NodeCertificate? own, CancellationToken cancellationToken)
    {
        using var wanted = X509Certificate2.CreateFromPem(next.Certificate.ToStringUtf8());
        if (!Key.IsEmpty || Client(own) is not { } client)
        {
            using var root = Load();
            return root.CrossSign(wanted);
        }

        if (next.Key.IsEmpty)
        {
            throw new CaException("rotating from one external CA to a different external CA is not supported: rotate to a root of the swarm's own in between");
        }

        using var successor = next.Load();
        using var cross = await client.SignAsync(
            new CfsslRequest(successor.CreateSigningRequest(), [], IsAuthority: true),
            signed => !IsAuthority(signed) ? $"it is no CA: name a profile that makes one, by the option {CfsslClient.CrossProfile}"
                : !SameKey(signed.PublicKey, wanted.PublicKey) || !signed.SubjectName.RawData.AsSpan().SequenceEqual(wanted.SubjectName.RawData) ? "its key or subject is not the next root's, byte for byte"
                : null,
            cancellationToken);
        return Pem(cross);
    }

    /// <summary>Whether two keys are one.</summary>
    public static bool SameKey(PublicKey one, PublicKey other) => one.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(other.ExportSubjectPublicKeyInfo());

    /// <summary>The root with its key.</summary>
    public RootCa Load() => Key.IsEmpty
        ? throw new CaException("The swarm has neither the key of its root nor an external CA for it.")
        : RootCa.Load(Certificate.Span, Key.Span);

    /// <summary>Never the key.</summary>
    public override string ToString() => nameof(Issuer);

    private RootCa LoadShared()
    {
        if (!s_loaded.TryGetValue(Key, out var root) || !root.CertificatePem.Span.SequenceEqual(Certificate.Span))
        {
            s_loaded.AddOrUpdate(Key, root = Load());
        }

        return root;
    }

    private CfsslClient? Client(NodeCertificate? own) => Servers is { Count: > 0 } servers ? new CfsslClient(servers, TrustRoot.Parse(Certificate.Span), own) : null;

    private static string? WrongLeaf(X509Certificate2 leaf, PublicKey key, IReadOnlyList<string> hosts, string[] usages)
    {
        var names = leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(extension => extension.EnumerateDnsNames().Concat(extension.EnumerateIPAddresses().Select(address => address.ToString())))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var allowed = leaf.Extensions.OfType<X509EnhancedKeyUsageExtension>().SelectMany(extension => extension.EnhancedKeyUsages.Cast<Oid>()).Select(oid => oid.Value);
        return !SameKey(leaf.PublicKey, key) ? "it is for another key"
            : IsAuthority(leaf) ? "it may sign certificates"
            : !names.SetEquals(hosts.Select(host => IPAddress.TryParse(host, out var address) ? address.ToString() : host)) ? $"its names are [{string.Join(' ', names)}], not [{string.Join(' ', hosts)}]"
            : usages.Except(allowed).Any() ? "its profile must have the usages \"server auth\" and \"client auth\""
            : null;
    }

    private static bool IsAuthority(X509Certificate2 certificate) => certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority);

    private static byte[] Pem(X509Certificate2 certificate) => Encoding.ASCII.GetBytes(certificate.ExportCertificatePem() + "\n");
}
