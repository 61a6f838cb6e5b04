using System.Buffers.Binary;
using System.Security.Cryptography;

namespace SwarmNet.Raft;

/// <summary>
/// Who a folder is, and in which cluster. It is the file <c>identity</c>, which earlier releases neither read nor write. Little endian:
/// <code>
/// 0 8×u8 "SWRAFTI" 1   8 u64 owner   16 u64 member   24 u64 cluster   32 u8 recovery   33 8×u8 start of the SHA-256 of all before
/// </code>
/// </summary>
/// <param name="OwnerId">The ID in the headers of the log and the snapshots.</param>
/// <param name="NodeId">The ID that the others know. It differs from the owner's after a forced recovery.</param>
/// <param name="ClusterId">Drawn by the founder; 0 = not known, as in a cluster that an earlier release has founded.</param>
/// <param name="Recovery">What <see cref="RaftOptions.ForceNewCluster"/> has done.</param>
internal sealed record MemberIdentity(ulong OwnerId, ulong NodeId, ulong ClusterId = 0, ForcedRecovery Recovery = ForcedRecovery.None)
{
    private const string Name = "identity";
    private const int CheckedBytes = 33;
    private const int CheckBytes = 8;

    public bool WasEverForced => NodeId != OwnerId;

    private static ReadOnlySpan<byte> Magic => "SWRAFTI\u0001"u8;

    public static ulong NewId() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;

    /// <summary>Null when the folder holds no state. A file that was left from another log does not count.</summary>
    /// <exception cref="RaftDamagedException">It cannot be read.</exception>
    public static MemberIdentity? Load(RaftOptions options)
    {
        ulong owner = NodeFolder.OwnerOf(options);
        if (owner == 0)
        {
            return null;
        }

        string path = Path.Combine(options.Directory, Name);
        if (!options.Files.List(options.Directory, Name).Contains(path))
        {
            return new MemberIdentity(owner, owner);
        }

        byte[] bytes = options.Files.Read(path);
        if (bytes.Length != CheckedBytes + CheckBytes || Parse(bytes) is var stored && !stored.ToBytes().AsSpan().SequenceEqual(bytes))
        {
            throw new RaftDamagedException($"{path} fails its check; {RaftDamagedException.Remedy}", path);
        }

        return stored.OwnerId == owner ? stored : new MemberIdentity(owner, owner);
    }

    /// <summary>
    /// The identity for this start. A forced recovery takes new IDs, so that the former members can neither reach this one nor take it for
    /// theirs. It acts once, however long the option stays set, and one that a crash has cut off is completed.
    /// </summary>
    public MemberIdentity AtStart(bool forceNewCluster, Func<ulong> newId) => (Recovery, forceNewCluster) switch
    {
        (ForcedRecovery.None, true) => this with { NodeId = newId(), ClusterId = newId(), Recovery = ForcedRecovery.Begun },
        (ForcedRecovery.Done, false) => this with { Recovery = ForcedRecovery.None },
        _ => this,
    };

    /// <summary>Replaces the file, whole or not at all. The caller holds the folder's lock.</summary>
    /// <exception cref="RaftStorageException">It cannot be written.</exception>
    public void Save(RaftOptions options)
    {
        string path = Path.Combine(options.Directory, Name);
        try
        {
            options.Files.Delete($"{path}.tmp");
            using (IFile file = options.Files.Create($"{path}.tmp"))
            {
                file.Write(ToBytes(), 0);
                file.Flush();
            }

            options.Files.Move($"{path}.tmp", path);
            options.Files.SyncFolder(options.Directory);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new RaftStorageException($"{path} cannot be written: {exception.Message}", path, exception);
        }
    }

    private static MemberIdentity Parse(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]),
        (ForcedRecovery)bytes[32]);

    private byte[] ToBytes()
    {
        byte[] bytes = new byte[CheckedBytes + CheckBytes];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), OwnerId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), NodeId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(24), ClusterId);
        bytes[32] = (byte)Recovery;
        SHA256.HashData(bytes.AsSpan(0, CheckedBytes)).AsSpan(0, CheckBytes).CopyTo(bytes.AsSpan(CheckedBytes));
        return bytes;
    }
}
