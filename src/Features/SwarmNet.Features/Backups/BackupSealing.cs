using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Ca;
using static SwarmNet.Features.Backups.BackupCodec;

namespace SwarmNet.Features.Backups;

/// <summary>Writes and opens the format of <see cref="BackupCodec"/>, with the unlock key if there is one.</summary>
public static class BackupSealing
{
    /// <summary>The whole file.</summary>
    /// <param name="header">Ids are at most 65,535 bytes.</param>
    /// <param name="state">The store as a StoreSnapshot.</param>
    /// <param name="unlockKey">Seals it; null = in the clear.</param>
    public static byte[] Encode(BackupHeader header, ReadOnlySpan<byte> state, UnlockKey? unlockKey)
    {
        ArgumentNullException.ThrowIfNull(header);
        var cluster = Encoding.UTF8.GetBytes(header.ClusterId);
        var node = Encoding.UTF8.GetBytes(header.NodeId);
        var headerBytes = FixedBytes + cluster.Length + node.Length;
        var stateBytes = state.Length + (unlockKey is null ? 0 : SealedBox.OverheadBytes);
        var file = new byte[headerBytes + stateBytes + SHA256.HashSizeInBytes];
        Magic.CopyTo(file);
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(8), FormatVersion);
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(12), unlockKey is null ? 0 : SealedFlag);
        BinaryPrimitives.WriteUInt64LittleEndian(file.AsSpan(16), (ulong)stateBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(file.AsSpan(24), header.Index);
        BinaryPrimitives.WriteUInt64LittleEndian(file.AsSpan(32), header.Term);
        BinaryPrimitives.WriteInt64LittleEndian(file.AsSpan(40), header.Time.ToUnixTimeMilliseconds());
        BinaryPrimitives.WriteUInt16LittleEndian(file.AsSpan(48), checked((ushort)cluster.Length));
        BinaryPrimitives.WriteUInt16LittleEndian(file.AsSpan(50), checked((ushort)node.Length));
        cluster.CopyTo(file, FixedBytes);
        node.CopyTo(file, FixedBytes + cluster.Length);
        var body = file.AsSpan(headerBytes, stateBytes);
        if (unlockKey is null)
        {
            state.CopyTo(body);
        }
        else
        {
            SealedBox.Seal(unlockKey.Bytes.Span, state, body, file.AsSpan(0, headerBytes));
        }

        SHA256.HashData(file.AsSpan(0, headerBytes + stateBytes), file.AsSpan(headerBytes + stateBytes));
        return file;
    }

    /// <summary>Reads a whole file.</summary>
    /// <param name="file">The bytes.</param>
    /// <param name="unlockKey">Opens a sealed one; of no use otherwise.</param>
    /// <param name="header">What it says of itself, when that can be read.</param>
    /// <param name="state">The StoreSnapshot, when the status is <see cref="BackupStatus.Open"/>.</param>
    public static BackupStatus TryDecode(ReadOnlyMemory<byte> file, UnlockKey? unlockKey,
        out BackupHeader? header, out ReadOnlyMemory<byte> state)
    {
        state = default;
        var status = TryReadParts(file.Span, out header, out var headerBytes);
        if (status != BackupStatus.Open)
        {
            return status;
        }

        var body = file[headerBytes..^SHA256.HashSizeInBytes];
        if (!IsSealed(file.Span))
        {
            state = body;
            return BackupStatus.Open;
        }

        if (unlockKey is null)
        {
            return BackupStatus.Locked;
        }

        if (SealedBox.TryOpen(unlockKey.Bytes.Span, body.Span, file.Span[..headerBytes]) is not { } opened)
        {
            return BackupStatus.WrongKey;
        }

        state = opened;
        return BackupStatus.Open;
    }
}
