using System.Buffers.Binary;
using SwarmNet.Linux;

namespace SwarmNet.Raft;

/// <summary>
/// What a snapshot file begins with, little endian:
/// <code>
///  0 "SWRAFTSN"    8 u32 version   12 u32 transform id   16 u64 node id   24 u64 index   32 u64 term
/// 40 u32 voters   44 u32 membership bytes   48 u64 bytes of the state   56 voters × u64, membership, u32 CRC-32C of all before
/// </code>
/// The state follows in blocks, see <see cref="SnapshotWriter"/>. Voters are listed apart in version 1 only, which has the state as one payload
/// before the check, counts its stored bytes, and has no membership when that is nothing but voters.
/// </summary>
internal sealed record SnapshotHeader(uint TransformId, ulong NodeId, ulong Index, ulong Term, RaftMembership Membership, long LengthBytes)
{
    private const int FixedBytes = 56;
    private const uint FormatVersion = 2;

    // More than four sets of 65,535 ids.
    private const int MaxMembershipBytes = 4 << 20;

    /// <summary>What <see cref="ToBytes"/> makes: where the first block begins.</summary>
    public int ByteCount => FixedBytes + Membership.ByteCount + sizeof(uint);

    private static ReadOnlySpan<byte> Magic => "SWRAFTSN"u8;

    /// <summary>Reads it off the start of a file; null when it fails its check.</summary>
    /// <param name="file">At its start.</param>
    /// <param name="path">For the message.</param>
    /// <param name="whole">Of a file of version 1: the state as it is stored; null otherwise.</param>
    /// <exception cref="RaftStorageException">It is of a later version.</exception>
    public static SnapshotHeader? TryRead(Stream file, string path, out ReadOnlyMemory<byte>? whole)
    {
        whole = null;
        Span<byte> start = stackalloc byte[FixedBytes];
        if (file.ReadAtLeast(start, FixedBytes, throwOnEndOfStream: false) < FixedBytes || !start.StartsWith(Magic))
        {
            return null;
        }

        uint version = BinaryPrimitives.ReadUInt32LittleEndian(start[8..]);
        long voterBytes = BinaryPrimitives.ReadUInt32LittleEndian(start[40..]) * (long)sizeof(ulong);
        long membersBytes = voterBytes + BinaryPrimitives.ReadUInt32LittleEndian(start[44..]);
        long lengthBytes = BinaryPrimitives.ReadInt64LittleEndian(start[48..]);
        long restBytes = membersBytes + (version == 1 ? lengthBytes : 0) + sizeof(uint);
        if (membersBytes > MaxMembershipBytes || lengthBytes < 0 || lengthBytes > file.Length || restBytes > Math.Min(file.Length - FixedBytes, Array.MaxLength))
        {
            return null;
        }

        byte[] rest = new byte[restBytes];
        file.ReadExactly(rest);
        if (BinaryPrimitives.ReadUInt32LittleEndian(rest.AsSpan(^sizeof(uint))) != Crc32C.Append(Crc32C.Append(0, start), rest.AsSpan(..^sizeof(uint))))
        {
            return null;
        }

        if (version is not (1 or FormatVersion))
        {
            throw new RaftStorageException(
                $"{path} was written in format version {version}, this program reads up to {FormatVersion}; use the program version that wrote it.", path);
        }

        if (version == 1)
        {
            whole = rest.AsMemory((int)membersBytes..^sizeof(uint));
        }

        return MembershipOf(rest.AsSpan(..(int)voterBytes), rest.AsSpan((int)voterBytes..(int)membersBytes)) is not { } membership ? null : new SnapshotHeader(
            BinaryPrimitives.ReadUInt32LittleEndian(start[12..]),
            BinaryPrimitives.ReadUInt64LittleEndian(start[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(start[24..]),
            BinaryPrimitives.ReadUInt64LittleEndian(start[32..]),
            membership,
            lengthBytes);
    }

    public byte[] ToBytes()
    {
        byte[] bytes = new byte[ByteCount];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), FormatVersion);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12), TransformId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), NodeId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(24), Index);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(32), Term);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(44), Membership.ByteCount);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(48), LengthBytes);
        Membership.ToBytes().CopyTo(bytes, FixedBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^sizeof(uint)), Crc32C.Append(0, bytes.AsSpan(..^sizeof(uint))));
        return bytes;
    }

    private static RaftMembership? MembershipOf(ReadOnlySpan<byte> voterBytes, ReadOnlySpan<byte> membershipBytes)
    {
        if (!membershipBytes.IsEmpty)
        {
            return RaftMembership.TryParse(membershipBytes, out RaftMembership membership) ? membership : null;
        }

        ulong[] voters = new ulong[voterBytes.Length / sizeof(ulong)];
        for (int i = 0; i < voters.Length; i++)
        {
            voters[i] = BinaryPrimitives.ReadUInt64LittleEndian(voterBytes[(i * sizeof(ulong))..]);
        }

        return new RaftMembership(voters);
    }
}
