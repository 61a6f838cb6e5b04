using System.Buffers;
using System.Buffers.Binary;
using SwarmNet.Linux;

namespace SwarmNet.Raft;

/// <summary>
/// A snapshot on its way into a file beside the others, of which memory holds one block. Each block is <see cref="BlockBytes"/> of the state as the
/// transform stores them, and a CRC-32C of that which starts from the block's number. The last one is shorter, if need be empty: so nobody
/// without the key can cut the state off.
/// </summary>
internal sealed class SnapshotWriter(IFile file, string path, SnapshotHeader header, IPayloadTransform transform) : IDisposable
{
    public const int BlockBytes = 64 << 10;

    private readonly ArrayBufferWriter<byte> _block = new();
    private byte[] _stored = [];
    private long _blocks;
    private bool _isFlushing;

    public string Path => path;

    public IPayloadTransform Transform => transform;

    /// <summary>With the length so far.</summary>
    public SnapshotHeader Header => header with { LengthBytes = (_blocks * BlockBytes) + _block.WrittenCount };

    /// <summary>Adds to the state. After a throw <see cref="Header"/> says how much was taken, and it can go on from there.</summary>
    /// <exception cref="RaftDiskFullException">The disk is full.</exception>
    /// <exception cref="RaftStorageException">The disk failed.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        try
        {
            do
            {
                int count = Math.Min(bytes.Length, BlockBytes - _block.WrittenCount);
                _block.Write(bytes[..count]);
                bytes = bytes[count..];
                if (_block.WrittenCount == BlockBytes)
                {
                    WriteBlock();
                    _block.ResetWrittenCount();
                    _blocks++;
                }
            }
            while (!bytes.IsEmpty);
        }
        catch (IOException exception)
        {
            throw SnapshotStore.Unwritten(path, exception);
        }
    }

    /// <summary>Ends the file and waits until it is durable.</summary>
    /// <exception cref="RaftDiskFullException">The disk is full; it can be called again.</exception>
    /// <exception cref="RaftStorageException">The disk failed.</exception>
    public void Finish()
    {
        Append([]);
        try
        {
            // fsync(2): what a failed one did not write, the next one does not know of.
            if (_isFlushing)
            {
                throw new IOException("Its fsync has failed.");
            }

            WriteBlock();
            file.Write(Header.ToBytes(), 0);
            _isFlushing = true;
            file.Flush();
            _isFlushing = false;
        }
        catch (IOException exception)
        {
            throw SnapshotStore.Unwritten(path, exception);
        }
    }

    public void Dispose() => file.Dispose();

    /// <summary>What a block with so many bytes of the state takes in the file.</summary>
    public static int StoredBytes(int plainBytes, IPayloadTransform transform) => plainBytes + transform.MaxOverheadBytes + sizeof(uint);

    private void WriteBlock()
    {
        int length = StoredBytes(_block.WrittenCount, transform);
        _stored = _stored.Length < length ? new byte[length] : _stored;
        Span<byte> stored = _stored.AsSpan(0, length);
        transform.Store(header.Index, _block.WrittenSpan, stored[..^sizeof(uint)], (ulong)_blocks + 1);
        BinaryPrimitives.WriteUInt32LittleEndian(stored[^sizeof(uint)..], Crc32C.Append((uint)_blocks + 1, stored[..^sizeof(uint)]));
        file.Write(stored, header.ByteCount + (_blocks * StoredBytes(BlockBytes, transform)));
    }
}
