using System.Security.Cryptography;

namespace SwarmNet.Gossip;

/// <summary>
/// The AES-GCM keys of a pool: the primary encrypts, all decrypt. Immutable and thread-safe. To rotate without a lost packet, do each step at all members before the next:
/// <see cref="With"/> the new key, <see cref="WithPrimary"/> the same, <see cref="Without"/> the old one.
/// </summary>
public sealed class Keyring
{
    /// <summary>Before the ciphertext: the version, and a nonce of 12 bytes.</summary>
    internal const int HeaderBytes = 13;
    internal const int TagBytes = 16;
    internal const int BlockBytes = 16;

    // The platform's object has one cipher context.
    private readonly Lock _lock = new();
    private readonly byte[][] _keys;
    private readonly AesGcm[] _ciphers;
    private int _lastUsed;

    /// <summary>Copies the keys, of which the first is the primary.</summary>
    /// <exception cref="ArgumentException">One has not 16, 24 or 32 bytes.</exception>
    public Keyring(params IEnumerable<byte[]> keys)
    {
        _keys = [.. keys.DistinctBy(Convert.ToHexString).Select(key => key.ToArray())];
        _ciphers = Array.Find(_keys, key => key.Length is not (16 or 24 or 32)) is { } wrong
            ? throw new ArgumentException($"A gossip key has {wrong.Length} bytes; it must have 16, 24 or 32.", nameof(keys))
            : [.. _keys.Select(key => new AesGcm(key, TagBytes))];
    }

    /// <summary>No encryption.</summary>
    public static Keyring Empty { get; } = new();

    /// <summary>How many keys it has.</summary>
    public int Count => _keys.Length;

    /// <summary>A ring that also decrypts with this key.</summary>
    public Keyring With(byte[] key) => new([.. _keys, key]);

    /// <summary>A ring that encrypts with this key.</summary>
    /// <exception cref="ArgumentException">It is not in the ring.</exception>
    public Keyring WithPrimary(byte[] key) => _keys.Any(key.SequenceEqual) ? new([key, .. _keys])
        : throw new ArgumentException("That key is not in the ring; add it at every member first.", nameof(key));

    /// <summary>A ring that lacks this key.</summary>
    /// <exception cref="ArgumentException">It is the primary.</exception>
    public Keyring Without(byte[] key) => !_keys.Take(1).Any(key.SequenceEqual) ? new(_keys.Where(other => !other.SequenceEqual(key)))
        : throw new ArgumentException("The primary key cannot be removed; make another one the primary first.", nameof(key));

    /// <summary>The keys, the primary first.</summary>
    internal string[] ToBase64() => Array.ConvertAll(_keys, Convert.ToBase64String);

    /// <summary>Version 0 pads to whole blocks (PKCS #7), version 1 does not.</summary>
    internal static int EncryptedLength(int length, byte version) => HeaderBytes + length + (version == 0 ? BlockBytes - (length % BlockBytes) : 0) + TagBytes;

    /// <summary>Encrypts in place the bytes that stand behind room for the header; returns <see cref="EncryptedLength"/>.</summary>
    internal int Encrypt(Span<byte> buffer, int length, byte version, ReadOnlySpan<byte> additional)
    {
        buffer = buffer[..EncryptedLength(length, version)];
        var text = buffer[HeaderBytes..^TagBytes];
        text[length..].Fill((byte)(text.Length - length));
        buffer[0] = version;
        RandomNumberGenerator.Fill(buffer[1..HeaderBytes]);
        lock (_lock)
        {
            _ciphers[0].Encrypt(buffer[1..HeaderBytes], text, text, buffer[^TagBytes..], additional);
        }

        return buffer.Length;
    }

    /// <summary>The length of the plain text; negative when no key opens it.</summary>
    internal int Decrypt(ReadOnlySpan<byte> source, ReadOnlySpan<byte> additional, Span<byte> destination)
    {
        if (source.Length <= HeaderBytes + TagBytes || source[0] > 1)
        {
            return -1;
        }

        var plain = destination[..(source.Length - HeaderBytes - TagBytes)];
        lock (_lock)
        {
            for (var tried = 0; tried < Count; tried++, _lastUsed = (_lastUsed + 1) % Count)
            {
                try
                {
                    _ciphers[_lastUsed].Decrypt(source[1..HeaderBytes], source[HeaderBytes..^TagBytes], source[^TagBytes..], plain, additional);
                    return source[0] == 1 ? plain.Length : plain[^1] is > 0 and <= BlockBytes ? plain.Length - plain[^1] : -1;
                }
                catch (AuthenticationTagMismatchException)
                {
                    // The platform's only way to say "not this key", and the reason for starting with the one that fitted last.
                }
            }
        }

        return -1;
    }
}
