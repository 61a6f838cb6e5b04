using Google.Protobuf;
using SwarmNet.Ca;

namespace SwarmNet.Features.Migration;

/// <summary>The keys of a Docker manager's Raft data, which are PEM headers of its node key. During a rotation there are two.</summary>
internal sealed class DockerKeys(IReadOnlyList<byte[]> keys)
{
    /// <summary>Reads the keys, and calls <paramref name="askUnlockKey"/> if autolock has encrypted them.</summary>
    public static DockerKeys Parse(string pem, Func<UnlockKey> askUnlockKey)
    {
        var lines = pem.Split('\n', StringSplitOptions.TrimEntries);
        var current = Header(lines, "raft-dek:") ?? throw MigrationException.Damaged("the node's key file has no raft-dek header");
        EncryptedRecord[] records = Header(lines, "raft-dek-pending:") is { } pending ? [current, pending] : [current];
        var unlockKey = current.Algorithm == EncryptedRecord.Types.Algorithm.None ? null : askUnlockKey();
        return new DockerKeys([.. records.Select(record => Open(record, unlockKey))]);
    }

    /// <summary>The plain text of a log entry or a snapshot, which <paramref name="subject"/> names in errors.</summary>
    public byte[] Decrypt(ByteString data, string subject)
    {
        var record = EncryptedRecord.Parser.ParseFrom(data);
        return keys.Select(key => DockerCipher.TryDecrypt(record, key)).FirstOrDefault(plain => plain is not null)
            ?? throw MigrationException.Damaged($"the keys in the node's key file do not decrypt {subject}");
    }

    private static EncryptedRecord? Header(string[] lines, string name)
    {
        try
        {
            return Array.Find(lines, line => line.StartsWith(name, StringComparison.Ordinal)) is { } header
                ? EncryptedRecord.Parser.ParseFrom(Convert.FromBase64String(header[name.Length..]))
                : null;
        }
        catch (FormatException)
        {
            throw MigrationException.Damaged("a header of the node's key file is not Base64");
        }
    }

    private static byte[] Open(EncryptedRecord record, UnlockKey? unlockKey)
    {
        var key = unlockKey is null ? record.Data.ToByteArray()
            : DockerCipher.TryDecrypt(record, unlockKey.Bytes.Span) ?? throw new MigrationException(
                "The unlock key does not open Docker's state. Give the key that \"docker swarm unlock-key\" prints.");
        return key.Length == DockerCipher.KeyBytes ? key : throw MigrationException.Damaged($"a Raft key has {key.Length} bytes");
    }
}
