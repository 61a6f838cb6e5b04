using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace SwarmNet.Ca;

/// <summary>
/// How a node whose certificate has expired asks for the next one. TLS never takes such a certificate: the node calls as a stranger, and sends it with its
/// key's signature of the new request. That is good for this request and nothing else. Pure.
/// </summary>
public static class ExpiredProof
{
    private const int MaxBytes = 32 * 1024;

    /// <summary>The signature of a request by the key of <paramref name="expired"/>: ECDSA with SHA-256, as r and s side by side.</summary>
    public static byte[] Sign(NodeCertificate expired, ReadOnlySpan<byte> csrPem)
    {
        using var key = expired.Certificate.GetECDsaPrivateKey() ?? throw new CaException("The expired certificate's key is not ECDSA.");
        return key.SignData(Signed(csrPem), HashAlgorithmName.SHA256);
    }

    /// <summary>The leaf, when it chains to the root, at whatever time, and its key has signed the request; else null. Safe against any bytes.</summary>
    public static X509Certificate2? Verify(ReadOnlySpan<byte> pem, ReadOnlySpan<byte> signature, ReadOnlySpan<byte> csrPem, TrustRoot root)
    {
        if (pem.Length > MaxBytes)
        {
            return null;
        }

        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(Encoding.UTF8.GetString(pem));
            if (chain.Count is not (1 or 2))
            {
                return null;
            }

            using var key = chain[0].GetECDsaPublicKey();
            return key is not null && key.VerifyData(Signed(csrPem), signature, HashAlgorithmName.SHA256) && root.Check(chain[0], chain, requireValidNow: false) is null
                ? chain[0]
                : null;
        }
        catch (Exception)
        {
            // Hostile bytes: the framework's readers throw many kinds.
            return null;
        }
    }

    // No handshake of TLS has a key sign anything that begins so.
    private static byte[] Signed(ReadOnlySpan<byte> csrPem) => [.. "swarmnet: renewal of an expired certificate\0"u8, .. csrPem];
}
