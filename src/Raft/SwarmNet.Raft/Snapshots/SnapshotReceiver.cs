using System.Buffers;

namespace SwarmNet.Raft;

/// <summary>A snapshot from the leader: each piece goes to its file as it comes. Used by who writes the log.</summary>
internal sealed class SnapshotReceiver(SnapshotStore store) : IDisposable
{
    private SnapshotWriter? _writer;

    /// <summary>Takes the next piece; after the last one the snapshot is durable, and returned open.</summary>
    /// <exception cref="RaftDiskFullException">The disk is full; the same piece can be tried again.</exception>
    public SnapshotReader? Take(RaftSnapshotChunk piece)
    {
        if (piece.Offset == 0)
        {
            Dispose();
            _writer = store.Begin(piece.Index, piece.Term, piece.Membership);
        }

        // Of a piece that met a full disk a part is there.
        long taken = _writer is { Header: { } header } && header.Index == piece.Index ? header.LengthBytes - (long)piece.Offset : -1;
        if (taken < 0 || taken > piece.Data.Length)
        {
            throw new RaftException($"The piece at byte {piece.Offset} of the snapshot of entry {piece.Index} does not follow what is there; the node stops.");
        }

        foreach (ReadOnlyMemory<byte> segment in piece.Data.Slice(taken))
        {
            _writer!.Append(segment.Span);
        }

        if (!piece.IsLast)
        {
            return null;
        }

        SnapshotReader whole = store.Commit(_writer!);
        _writer = null;
        return whole;
    }

    /// <summary>Says how far the log is committed: the rest of a snapshot that has no more than that never comes.</summary>
    public void Committed(ulong index)
    {
        if (_writer?.Header.Index <= index)
        {
            Dispose();
        }
    }

    /// <summary>Throws away what has come of an unfinished one.</summary>
    public void Dispose()
    {
        if (_writer is not null)
        {
            store.Discard(_writer);
            _writer = null;
        }
    }
}
