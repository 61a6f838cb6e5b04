using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace SwarmNet.Features.Backups;

/// <summary>
/// The bytes of a backup, described in <c>docs/internals/state-formats.md</c>. Little endian:
/// <code>
///  0  "SWBACKUP"
///  8  u32 format version
/// 12  u32 flags: 1 = sealed with the unlock key
/// 16  u64 length of the state, as it stands in the file
/// 24  u64 index of the last log entry in it
/// 32  u64 term
/// 40  i64 time, milliseconds since 1970
/// 48  u16 length of the cluster's id, u16 length of the node's id
/// 52  cluster's id, node's id
///  n  state: a StoreSnapshot; sealed: a SealedBox of it, which authenticates all before as well
///  m  SHA-256 of all before
/// </code>
/// </summary>
public static class BackupCodec
{
    /// <summary>The version that is written and read.</summary>
    public const uint FormatVersion = 1;

    internal const uint SealedFlag = 1;
    internal const int FixedBytes = 52;

    internal static ReadOnlySpan<byte> Magic => "SWBACKUP"u8;

    /// <summary>Whether a backup that begins so can be opened with an unlock key only; false also when it is no backup.</summary>
    /// <param name="start">The first bytes, 16 at least.</param>
    public static bool IsSealed(ReadOnlySpan<byte> start) =>
        start.Length >= 16 && start.StartsWith(Magic) && BinaryPrimitives.ReadUInt32LittleEndian(start[12..]) == SealedFlag;

    /// <summary>The format version of a backup that begins so; null when it is no backup. Every format keeps the first 12 bytes.</summary>
    public static uint? VersionOf(ReadOnlySpan<byte> start) =>
        start.Length >= 12 && start.StartsWith(Magic) ? BinaryPrimitives.ReadUInt32LittleEndian(start[8..]) : null;

    /// <summary>Whether the bytes are a backup from its beginning to its end, unchanged; no key is needed to tell.</summary>
    public static bool IsWhole(ReadOnlySpan<byte> file) => TryReadParts(file, out _, out _) == BackupStatus.Open;

    internal static BackupStatus TryReadParts(ReadOnlySpan<byte> file, out BackupHeader? header, out int headerBytes)
    {
        header = null;
        headerBytes = 0;
        if (!file.StartsWith(Magic[..Math.Min(Magic.Length, file.Length)]) || file.IsEmpty)
        {
            return BackupStatus.NoBackup;
        }

        if (file.Length >= 12 && BinaryPrimitives.ReadUInt32LittleEndian(file[8..]) != FormatVersion)
        {
            return BackupStatus.OtherVersion;
        }

        if (file.Length < FixedBytes)
        {
            return BackupStatus.Truncated;
        }

        int clusterBytes = BinaryPrimitives.ReadUInt16LittleEndian(file[48..]);
        int nodeBytes = BinaryPrimitives.ReadUInt16LittleEndian(file[50..]);
        headerBytes = FixedBytes + clusterBytes + nodeBytes;
        var rest = (ulong)Math.Max(0, file.Length - headerBytes - SHA256.HashSizeInBytes);
        var stateBytes = BinaryPrimitives.ReadUInt64LittleEndian(file[16..]);
        if (file.Length < headerBytes + SHA256.HashSizeInBytes || rest < stateBytes)
        {
            return BackupStatus.Truncated;
        }

        if (rest != stateBytes
            || BinaryPrimitives.ReadUInt32LittleEndian(file[12..]) > SealedFlag
            || !SHA256.HashData(file[..^SHA256.HashSizeInBytes]).AsSpan().SequenceEqual(file[^SHA256.HashSizeInBytes..])
            || !TryReadTime(BinaryPrimitives.ReadInt64LittleEndian(file[40..]), out var time))
        {
            return BackupStatus.Damaged;
        }

        header = new BackupHeader(
            Encoding.UTF8.GetString(file.Slice(FixedBytes, clusterBytes)),
            Encoding.UTF8.GetString(file.Slice(FixedBytes + clusterBytes, nodeBytes)),
            BinaryPrimitives.ReadUInt64LittleEndian(file[24..]),
            BinaryPrimitives.ReadUInt64LittleEndian(file[32..]),
            time);
        return BackupStatus.Open;
    }

    private static bool TryReadTime(long milliseconds, out DateTimeOffset time)
    {
        var isValid = milliseconds >= 0 && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
        time = isValid ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : default;
        return isValid;
    }
}
