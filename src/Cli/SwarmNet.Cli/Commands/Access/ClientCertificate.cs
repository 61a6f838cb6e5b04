using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands;

/// <summary>The files of a grant for Docker's clients. The certificate is self-signed and says nothing: the swarm knows it by its digest, and never sees the key.</summary>
internal static class ClientCertificate
{
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2"; // id-kp-clientAuth, RFC 5280 §4.2.1.12

    /// <summary>Writes <c>ca.pem</c>, <c>cert.pem</c> and <c>key.pem</c>, none of which may exist, and takes them back unless <paramref name="register"/> accepts the certificate's PEM.</summary>
    public static void Make(string folder, string authority, DateTimeOffset now, Action<string> register)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=swarm-client", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ClientAuthentication)], critical: false));
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(20));
        List<string> unregistered = [];
        try
        {
            Write("key.pem", key.ExportPkcs8PrivateKeyPem());
            Write("cert.pem", certificate.ExportCertificatePem());
            Write("ca.pem", authority.TrimEnd());
            register(certificate.ExportCertificatePem());
            unregistered.Clear();
        }
        finally
        {
            unregistered.ForEach(File.Delete);
        }

        void Write(string name, string pem)
        {
            try
            {
                var path = Path.Combine(Directory.CreateDirectory(folder).FullName, name);
                using var file = PrivateFiles.Open(path, FileMode.CreateNew);
                unregistered.Add(path);
                file.Write(Encoding.ASCII.GetBytes(pem + "\n"));
                OutputFile.Sync(file);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new CliException($"--cert-dir takes a writable folder without certificates: {error.Message}");
            }
        }
    }
}
