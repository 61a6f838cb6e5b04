using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using SwarmNet.Ca;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// What the CA settings of a specification make of a swarm's root (SwarmKit <c>controlapi/ca_rotation.go</c>). A new signer has to sign a certificate on trial
/// before anything is stored. Throws <see cref="ControlException"/>.
/// </summary>
/// <param name="own">What this manager shows to external CAs; null = it has no certificate yet.</param>
/// <param name="now">The time.</param>
internal sealed class RootChange(NodeCertificate? own, DateTimeOffset now)
{
    /// <summary>The root of a new swarm: the given one, that of its external CAs, or a new one. <paramref name="config"/> becomes what is stored.</summary>
    public RootCA First(CAConfig config)
    {
        try
        {
            var named = config.ExternalCas.Select(server => server.CaCert).FirstOrDefault(certificate => !certificate.IsEmpty);
            if (config.SigningCaCert.IsEmpty && config.ExternalCas.Count > 0)
            {
                config.SigningCaCert = named ?? throw Refuse.Invalid(
                    "the external CA of a new swarm needs its root certificate (cacert=FILE), which the stock client does not send: with that one make the swarm first, "
                    + "then run 'docker swarm ca --rotate --ca-cert FILE --external-ca ...'");
            }

            var first = TakeGiven(config) ?? Generate(config, SwarmRoles.CA);
            CheckNew(first);
            NameRoots(config, first.Certificate);
            Keep(config, before: null, first);
            var root = new RootCA { LastForcedRotation = config.ForceRotate };
            Trust(root, first.Certificate, first.Key);
            return root;
        }
        catch (CaException refusal)
        {
            throw Refuse.Invalid(refusal.Message);
        }
    }

    /// <summary>The root after an update: that of <paramref name="cluster"/> itself when it stays. <paramref name="config"/> becomes what is stored.</summary>
    public async Task<RootCA> NextAsync(Cluster cluster, CAConfig config, CancellationToken cancellationToken)
    {
        try
        {
            var (root, before) = (cluster.RootCa, cluster.Spec.CaConfig);
            var wanted = TakeGiven(config);
            NameRoots(config, wanted is { Key.IsEmpty: true } ? wanted.Certificate : root.CaCert);
            if (wanted is null && config.ForceRotate != (before?.ForceRotate ?? 0))
            {
                // Under its own name an external CA would sign it without saying which key did, and it would pass for self-signed.
                wanted = Generate(config, root.CaKey.IsEmpty ? $"{SwarmRoles.CA}-{Identifiers.New()[..8]}" : SwarmRoles.CA);
            }

            if (wanted is null && (before?.ExternalCas ?? []).Equals(config.ExternalCas))
            {
                return root;
            }

            var next = wanted is null ? root : await MoveAsync(root, wanted, cancellationToken);
            var signing = Issuer.Signing(next, config);
            Keep(config, before, Issuer.Trusted(next, config), signing);

            // Its key is thrown away, and it names no swarm.
            var request = CertificateSigningRequest.Create();
            var trial = await signing.SignAsync(request.Pem, new PeerIdentity("trial", SwarmRoles.Worker, "trial"), own, now, cancellationToken);
            NodeCertificate.Create(trial, request.KeyPem.Span, TrustRoot.Parse(next.CaCert.Span), requireValidNow: false);
            return next;
        }
        catch (CaException refusal)
        {
            throw Refuse.Invalid(refusal.Message);
        }
    }

    /// <summary>Makes a certificate the one that nodes trust, with join tokens for it.</summary>
    public static void Trust(RootCA root, ByteString certificate, ByteString key)
    {
        if (!root.CaCert.Equals(certificate))
        {
            root.CaCertHash = "sha256:" + Convert.ToHexStringLower(SHA256.HashData(certificate.Span));
            root.JoinTokens = new JoinTokens { Worker = JoinToken.Create(certificate.Span).ToString(), Manager = JoinToken.Create(certificate.Span).ToString() };
        }

        (root.CaCert, root.CaKey, root.RootRotation) = (certificate, key, null);
    }

    private async Task<RootCA> MoveAsync(RootCA root, Issuer wanted, CancellationToken cancellationToken)
    {
        var next = root.Clone();
        next.LastForcedRotation = wanted.Config!.ForceRotate;
        if (wanted.Certificate.Equals(root.CaCert))
        {
            // The key comes or goes. A rotation turns back: nodes that have moved return, and there is nothing to cross-sign.
            next.CaKey = wanted.Key;
            next.RootRotation = root.RootRotation is null ? null : new RootRotation { CaCert = wanted.Certificate, CaKey = wanted.Key };
        }
        else if (wanted.Certificate.Equals(root.RootRotation?.CaCert))
        {
            next.RootRotation.CaKey = wanted.Key;
        }
        else
        {
            CheckNew(wanted);
            using var from = X509Certificate2.CreateFromPem(root.CaCert.ToStringUtf8());
            using var to = X509Certificate2.CreateFromPem(wanted.Certificate.ToStringUtf8());
            if (Issuer.SameKey(from.PublicKey, to.PublicKey))
            {
                throw Refuse.Invalid("Cannot update to a cert with an identical key");
            }

            var trusted = Issuer.Trusted(root, wanted.Config);
            RequireSigner(trusted, "current");
            var cross = await trusted.CrossSignAsync(wanted, own, cancellationToken);
            next.RootRotation = new RootRotation { CaCert = wanted.Certificate, CaKey = wanted.Key, CrossSignedCaCert = ByteString.CopyFrom(cross) };
        }

        return next;
    }

    /// <summary>The given root. It leaves the specification, which clients read.</summary>
    private static Issuer? TakeGiven(CAConfig config)
    {
        if (config.SigningCaCert.IsEmpty)
        {
            return null;
        }

        var given = new Issuer(ByteString.CopyFrom(RootRules.Normalize(config.SigningCaCert.Span)), config.SigningCaKey, ByteString.Empty, config);
        config.SigningCaCert = config.SigningCaKey = ByteString.Empty;
        if (given.Key.IsEmpty)
        {
            return given;
        }

        using var pair = given.Load();
        return given with { Key = ByteString.CopyFrom(pair.KeyPem.Span) };
    }

    private Issuer Generate(CAConfig config, string name)
    {
        using var made = RootCa.Create(now, name);
        return new Issuer(ByteString.CopyFrom(made.CertificatePem.Span), ByteString.CopyFrom(made.KeyPem.Span), ByteString.Empty, config);
    }

    private void CheckNew(Issuer root)
    {
        using var certificate = X509Certificate2.CreateFromPem(root.Certificate.ToStringUtf8());
        if (RootRules.Check(certificate, now) is { } refusal)
        {
            throw Refuse.Invalid(refusal);
        }
    }

    /// <summary>Each external CA is stored with its root, so that it does not come to stand for the next one.</summary>
    private static void NameRoots(CAConfig config, ByteString unnamed)
    {
        foreach (var server in config.ExternalCas)
        {
            server.CaCert = server.CaCert.IsEmpty ? unnamed : ByteString.CopyFrom(RootRules.Normalize(server.CaCert.Span));
        }
    }

    /// <summary>Keeps the external CAs of the roots in use, the trusted one first; each of these must have a signer.</summary>
    private static void Keep(CAConfig config, CAConfig? before, params Issuer[] roots)
    {
        foreach (var server in config.ExternalCas.Where(server => !roots.Any(root => root.Certificate.Equals(server.CaCert))).ToList())
        {
            if (before?.ExternalCas.Contains(server) != true)
            {
                throw Refuse.Invalid($"the external CA {server.Url} is for a root that the swarm neither has nor moves to: give that root with 'swarm ca --rotate --ca-cert'");
            }

            config.ExternalCas.Remove(server);
        }

        RequireSigner(roots[0], "current");
        RequireSigner(roots[^1], "desired");
    }

    private static void RequireSigner(Issuer root, string which)
    {
        if (root.Key.IsEmpty && root.Servers.Count == 0)
        {
            throw Refuse.Invalid($"there must be at least one valid, reachable external CA corresponding to the {which} CA certificate");
        }
    }
}
