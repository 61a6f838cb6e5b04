using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace SwarmNet.Daemon;

/// <summary>TLS of the API's TCP addresses.</summary>
public sealed record ApiTls
{
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2"; // id-kp-clientAuth, RFC 5280 §4.2.1.12

    /// <summary>Whether connections are encrypted.</summary>
    public bool IsOn { get; init; }

    /// <summary>Whether clients need a certificate of <see cref="CaFile"/>, too.</summary>
    public bool IsVerified { get; init; }

    /// <summary>PEM file of the authorities whose clients are let in.</summary>
    public string CaFile { get; init; } = "/etc/swarmnet/ca.pem";

    /// <summary>PEM file of this server's certificate, with the chain above it.</summary>
    public string CertificateFile { get; init; } = "/etc/swarmnet/cert.pem";

    /// <summary>PEM file of its key.</summary>
    public string KeyFile { get; init; } = "/etc/swarmnet/key.pem";

    /// <summary>Throws <see cref="FormatException"/> when the files cannot be used.</summary>
    internal void Check() => _ = ServerOptions();

    /// <summary>Null without TLS. Throws <see cref="FormatException"/> when the files cannot be used.</summary>
    public SslServerAuthenticationOptions? ServerOptions()
    {
        if (!IsOn && !IsVerified)
        {
            return null;
        }

        try
        {
            using var pem = X509Certificate2.CreateFromPemFile(CertificateFile, KeyFile);
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(CertificateFile);
            var options = new SslServerAuthenticationOptions
            {
                // Out of PKCS #12, or the key would not outlive this method.
                ServerCertificateContext = SslStreamCertificateContext.Create(X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null), chain, offline: true),
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
                ClientCertificateRequired = IsVerified,
            };
            if (IsVerified)
            {
                options.CertificateChainPolicy = ClientsOf(CaFile);
            }

            return options;
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new FormatException($"TLS needs {CertificateFile} and {KeyFile}{(IsVerified ? $" and {CaFile}" : "")}: {e.Message}", e);
        }
    }

    /// <summary>Who is let in: clients of these authorities and no others. A stranger's certificate makes this host fetch nothing.</summary>
    private static X509ChainPolicy ClientsOf(string caFile)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        policy.CustomTrustStore.ImportFromPemFile(caFile);
        policy.ApplicationPolicy.Add(new Oid(ClientAuthentication));
        return policy.CustomTrustStore.Count > 0 ? policy : throw new CryptographicException($"{caFile} holds no certificate");
    }
}
