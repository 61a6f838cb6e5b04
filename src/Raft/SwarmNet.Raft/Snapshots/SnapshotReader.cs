using System.Buffers.Binary;
using SwarmNet.Linux;

namespace SwarmNet.Raft;

/// <summary>
/// The state in a snapshot file, of which memory holds one block (of a file of version 1: all). No byte comes out that has not passed its check:
/// reading throws <see cref="RaftDamagedException"/> instead.
/// </summary>
internal sealed class SnapshotReader : OneWayStream
{
    private const int BlockBytes = SnapshotWriter.BlockBytes;

    private readonly Stream _file;
    private readonly string _path;
    private readonly IPayloadTransform _transform;
    private readonly bool _isWhole;
    private byte[] _stored = [];
    private byte[] _block = [];
    private long _blockOffset;

    /// <summary>Owns <paramref name="file"/> if it returns. <paramref name="whole"/> is what <see cref="SnapshotHeader.TryRead"/> gave.</summary>
    public SnapshotReader(Stream file, string path, SnapshotHeader header, IPayloadTransform transform, ReadOnlyMemory<byte>? whole = null)
    {
        (_file, _path, Header, _transform) = (file, path, header, transform);
        if (whole is { } stored)
        {
            _isWhole = true;
            _block = transform.Load(header.Index, stored.Span) ?? throw Damaged(path, null);
            Header = header with { LengthBytes = _block.Length };
        }
    }

    public SnapshotHeader Header { get; }

    /// <summary>Where in the state the next read begins, in bytes.</summary>
    public long Offset { get; set; }

    public override bool CanRead => true;

    public static RaftDamagedException Damaged(string path, long? offset) => new(
        $"The snapshot {path} fails its check: the disk may be failing. Restart to recover from what is sound.", path, offset);

    /// <summary>Checks every block.</summary>
    public void Verify()
    {
        for (long number = 0; !_isWhole && number <= Header.LengthBytes / BlockBytes; number++)
        {
            Load(number);
        }
    }

    public override int Read(Span<byte> buffer)
    {
        int filled = 0;
        while (filled < buffer.Length && Offset < Header.LengthBytes)
        {
            if (Offset < _blockOffset || Offset >= _blockOffset + _block.Length)
            {
                Load(Offset / BlockBytes);
            }

            ReadOnlySpan<byte> there = _block.AsSpan((int)(Offset - _blockOffset));
            int count = Math.Min(there.Length, buffer.Length - filled);
            there[..count].CopyTo(buffer[filled..]);
            filled += count;
            Offset += count;
        }

        return filled;
    }

    protected override void Dispose(bool disposing)
    {
        _file.Dispose();
        base.Dispose(disposing);
    }

    private void Load(long number)
    {
        int length = SnapshotWriter.StoredBytes((int)Math.Min(BlockBytes, Header.LengthBytes - (number * BlockBytes)), _transform);
        _stored = _stored.Length < length ? new byte[length] : _stored;
        Span<byte> stored = _stored.AsSpan(0, length);
        long at = _file.Position = Header.ByteCount + (number * SnapshotWriter.StoredBytes(BlockBytes, _transform));
        bool isSound = _file.ReadAtLeast(stored, length, throwOnEndOfStream: false) == length
            && BinaryPrimitives.ReadUInt32LittleEndian(stored[^sizeof(uint)..]) == Crc32C.Append((uint)number + 1, stored[..^sizeof(uint)]);
        _block = (isSound ? _transform.Load(Header.Index, stored[..^sizeof(uint)], (ulong)number + 1) : null) ?? throw Damaged(_path, at);
        _blockOffset = number * BlockBytes;
    }
}
