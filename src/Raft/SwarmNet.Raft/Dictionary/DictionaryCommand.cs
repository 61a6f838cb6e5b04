using System.Buffers.Binary;
using System.Text;

namespace SwarmNet.Raft;

/// <summary>One change of a <see cref="RaftDictionary{TValue}"/>, as docs/internals/state-formats.md describes it.</summary>
internal readonly ref struct DictionaryCommand
{
    /// <summary>The expected version of a change without a condition.</summary>
    public const ulong AnyVersion = ulong.MaxValue;

    private const int VersionOffset = 4;
    private const int KeyLengthOffset = 12;
    private const int HeaderBytes = 14;

    private static readonly UTF8Encoding s_strictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="RaftException">It is no command of this format.</exception>
    public DictionaryCommand(ReadOnlySpan<byte> bytes)
    {
        CheckSignature(bytes);
        ExpectedVersion = BinaryPrimitives.ReadUInt64LittleEndian(bytes[VersionOffset..]);
        Key = bytes.Slice(HeaderBytes, BinaryPrimitives.ReadUInt16LittleEndian(bytes[KeyLengthOffset..]));
        Value = bytes[(HeaderBytes + Key.Length)..];
    }

    /// <summary>Begins each command and each snapshot. Its last byte is the format's version.</summary>
    public static ReadOnlySpan<byte> Signature => "SND\x01"u8;

    public ulong ExpectedVersion { get; }

    public ReadOnlySpan<byte> Key { get; }

    /// <summary>JSON is never empty, so an empty value removes the key.</summary>
    public ReadOnlySpan<byte> Value { get; }

    public static void CheckSignature(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.StartsWith(Signature))
        {
            throw new RaftException(bytes.Length >= Signature.Length && bytes.StartsWith(Signature[..^1])
                ? $"The dictionary has format {bytes[Signature.Length - 1]}, and this version reads format {Signature[^1]}; upgrade it."
                : "The cluster's log is that of another state machine; give the dictionary folders and members of its own.");
        }
    }

    /// <exception cref="ArgumentException">The key or the value is beyond its limit.</exception>
    public static byte[] Write(string key, ulong expectedVersion, ReadOnlySpan<byte> value)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        int keyBytes = s_strictUtf8.GetByteCount(key);
        if (keyBytes > RaftDictionary.MaxKeyBytes)
        {
            throw new ArgumentException($"The key has {keyBytes} bytes; shorten it to {RaftDictionary.MaxKeyBytes}.", nameof(key));
        }

        if (value.Length > RaftDictionary.MaxValueBytes)
        {
            throw new ArgumentException(
                $"The value has {value.Length} bytes of JSON, and the limit is {RaftDictionary.MaxValueBytes}; split it.", nameof(value));
        }

        byte[] command = new byte[HeaderBytes + keyBytes + value.Length];
        Signature.CopyTo(command);
        BinaryPrimitives.WriteUInt64LittleEndian(command.AsSpan(VersionOffset), expectedVersion);
        BinaryPrimitives.WriteUInt16LittleEndian(command.AsSpan(KeyLengthOffset), (ushort)keyBytes);
        s_strictUtf8.GetBytes(key, command.AsSpan(HeaderBytes));
        value.CopyTo(command.AsSpan(HeaderBytes + keyBytes));
        return command;
    }
}
