using System.Buffers.Text;
using System.Security.Cryptography;
using Org.BouncyCastle.Crypto.Engines;
using Org.BouncyCastle.Crypto.Macs;
using Org.BouncyCastle.Crypto.Parameters;

namespace SwarmNet.Features.Migration;

/// <summary>Decrypts SwarmKit's records: NaCl's secretbox by default, and Fernet on managers in FIPS mode.</summary>
internal static class DockerCipher
{
    public const int KeyBytes = 32;

    private const int NonceBytes = 24;
    private const int TagBytes = 16;
    private const int BlockBytes = 16;
    private const byte FernetVersion = 0x80;

    // The version and a timestamp precede the initialization vector.
    private const int FernetHeaderBytes = 9;

    /// <summary>The plain text, or null if the record was not encrypted with this key or has been changed.</summary>
    public static byte[]? TryDecrypt(EncryptedRecord record, ReadOnlySpan<byte> key) => record.Algorithm switch
    {
        EncryptedRecord.Types.Algorithm.Secretbox => TryOpenSecretbox(record.Data.Span, record.Nonce.Span, key),
        EncryptedRecord.Types.Algorithm.Fernet => TryOpenFernet(record.Data.Span, key),
        EncryptedRecord.Types.Algorithm.None => null,
        var other => throw new MigrationException(
            $"Docker's state is encrypted with algorithm {(int)other}, which this release does not know. Use a later release."),
    };

    private static byte[]? TryOpenSecretbox(ReadOnlySpan<byte> box, ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> key)
    {
        if (nonce.Length != NonceBytes || box.Length < TagBytes)
        {
            return null;
        }

        // The first 32 bytes of the key stream are the authenticator's key, and the rest encrypts the message.
        var stream = new XSalsa20Engine();
        stream.Init(forEncryption: false, new ParametersWithIV(new KeyParameter(key), nonce));
        Span<byte> macKey = stackalloc byte[KeyBytes];
        stream.ProcessBytes(new byte[KeyBytes], macKey);

        var mac = new Poly1305();
        mac.Init(new KeyParameter(macKey));
        mac.BlockUpdate(box[TagBytes..]);
        Span<byte> tag = stackalloc byte[TagBytes];
        mac.DoFinal(tag);
        if (!CryptographicOperations.FixedTimeEquals(tag, box[..TagBytes]))
        {
            return null;
        }

        var plain = new byte[box.Length - TagBytes];
        stream.ProcessBytes(box[TagBytes..], plain);
        return plain;
    }

    private static byte[]? TryOpenFernet(ReadOnlySpan<byte> text, ReadOnlySpan<byte> key)
    {
        if (!Base64Url.IsValid(text, out var length) || length < FernetHeaderBytes + (2 * BlockBytes) + HMACSHA256.HashSizeInBytes)
        {
            return null;
        }

        // The key's first half signs, and its second half encrypts.
        ReadOnlySpan<byte> token = Base64Url.DecodeFromUtf8(text);
        var signed = token[..^HMACSHA256.HashSizeInBytes];
        if (signed[0] != FernetVersion
            || !CryptographicOperations.FixedTimeEquals(HMACSHA256.HashData(key[..BlockBytes], signed), token[signed.Length..]))
        {
            return null;
        }

        using var aes = Aes.Create();
        aes.Key = key[BlockBytes..].ToArray();
        try
        {
            return aes.DecryptCbc(signed[(FernetHeaderBytes + BlockBytes)..], signed.Slice(FernetHeaderBytes, BlockBytes));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
