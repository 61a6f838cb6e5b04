using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Client;

/// <summary>PEM files for an engine behind TLS, as <c>--tlscacert</c>, <c>--tlscert</c> and <c>--tlskey</c> name them.</summary>
/// <param name="Authority">Who may have signed the engine's certificate; null: whom this host trusts.</param>
/// <param name="Certificate">The client's certificate, or null.</param>
/// <param name="Key">Its key.</param>
/// <param name="Verify">False: any certificate of the engine will do (<c>--tls</c> without <c>--tlsverify</c>).</param>
internal sealed record EngineTls(string? Authority, string? Certificate, string? Key, bool Verify)
{
    private static readonly ConcurrentDictionary<(string Certificate, string Key), X509Certificate2> s_stored = new();

    /// <summary>Files by their usual names in a folder; those that are not there are left out.</summary>
    public static EngineTls InFolder(string folder, bool verify)
    {
        return new EngineTls(Existing("ca.pem"), Existing("cert.pem"), Existing("key.pem"), verify);

        string? Existing(string name) => Path.Combine(folder, name) is var path && File.Exists(path) ? path : null;
    }

    /// <summary>Does the handshake; the engine's certificate must be for the name or address that was dialled.</summary>
    public SslStream Authenticate(Stream inner, string targetHost)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = targetHost };
        if (Certificate is not null && Key is not null)
        {
            options.ClientCertificates = [Load(Certificate, Key)];
        }

        if (!Verify)
        {
            options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        }
        else if (Authority is not null)
        {
            options.CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            options.CertificateChainPolicy.CustomTrustStore.ImportFromPem(BoundedInput.Text(Authority));
        }

        var stream = new SslStream(inner);
        try
        {
            stream.AuthenticateAsClient(options);
            return stream;
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    private static X509Certificate2 Load(string certificate, string key)
    {
        var (certificatePem, keyPem) = (BoundedInput.Text(certificate), BoundedInput.Text(key));
        return OperatingSystem.IsWindows()
            ? s_stored.GetOrAdd((certificatePem, keyPem), Store)
            : X509Certificate2.CreateFromPem(certificatePem, keyPem);
    }

    /// <summary>Windows does handshakes in another process, which needs the key in the user's store. Disposing removes it again.</summary>
    private static X509Certificate2 Store((string Certificate, string Key) pem)
    {
        using var inMemory = X509Certificate2.CreateFromPem(pem.Certificate, pem.Key);
        var stored = X509CertificateLoader.LoadPkcs12(inMemory.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.UserKeySet);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => stored.Dispose();
        return stored;
    }
}
