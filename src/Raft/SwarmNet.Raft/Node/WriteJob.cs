namespace SwarmNet.Raft;

/// <summary>A write for the disk thread, and what waits for it. Reused: the node makes it, the disk works on it, the node takes it back.</summary>
internal sealed class WriteJob
{
    /// <summary>Of the <see cref="RaftReady"/>; of a job without a write, the last one before.</summary>
    public ulong WriteId { get; set; }

    /// <summary>Whether there is something to write; else the messages only wait for the jobs before.</summary>
    public bool Writes { get; set; }

    public HardState HardState { get; set; }

    public List<LogEntry> Entries { get; } = [];

    /// <summary>What the entries and the piece take.</summary>
    public long Bytes { get; private set; }

    /// <summary>A piece of a snapshot from the leader; with the last one it replaces all before.</summary>
    public RaftSnapshotChunk? Piece { get; private set; }

    /// <summary>After the last piece: the snapshot, open for who restores it.</summary>
    public SnapshotReader? Installed { get; set; }

    /// <summary>To send when the write is durable.</summary>
    public List<RaftMessage> Messages { get; } = [];

    /// <summary>The log may forget entries up to this one; 0 = no news.</summary>
    public ulong CompactIndex { get; set; }

    public KeyWork KeyWork { get; set; }

    /// <summary>Who waits for the job, with <see cref="Answer"/> or <see cref="Refused"/>.</summary>
    public TaskCompletionSource<ulong>? Asked { get; set; }

    public ulong Answer { get; set; }

    public RaftDiskFullException? Refused { get; set; }

    /// <summary>Whether it takes no more than one append to the log.</summary>
    public bool IsPlain => Piece is null && CompactIndex == 0 && KeyWork == KeyWork.None;

    public void Add(RaftSnapshotChunk piece)
    {
        Piece = piece;
        Bytes += piece.Data.Length;
    }

    public void Add(IReadOnlyList<LogEntry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            Entries.Add(entries[i]);
            Bytes += entries[i].MemoryBytes;
        }
    }

    public void Clear()
    {
        WriteId = CompactIndex = 0;
        Bytes = 0;
        Writes = false;
        HardState = default;
        Entries.Clear();
        Piece = null;
        Installed = null;
        Messages.Clear();
        KeyWork = KeyWork.None;
        Asked = null;
        Answer = 0;
        Refused = null;
    }
}
