using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>Folder, time and limits of a member: what <see cref="RaftClusterOptions"/> and <see cref="RaftNodeOptions"/> have in common.</summary>
public abstract record RaftOptions
{
    internal const int DefaultSnapshotEntries = 10_000;

    private readonly int? _snapshotEntries;

    /// <summary>The folder of log and snapshots; created if missing, locked while the node is open.</summary>
    public required string Directory { get; init; }

    /// <summary>
    /// Makes this node the only voter, with all that its log has: for a cluster that lost its majority for good. Needs a folder with state.
    /// A <see cref="RaftCluster"/> takes new IDs for the member and the cluster, which shuts the former members out. It does so once: the
    /// option acts again only after a start without it. A <see cref="RaftNode"/> does so at each opening and keeps its ID, so the other
    /// members must never reach it again.
    /// </summary>
    public bool ForceNewCluster { get; init; }

    /// <summary>The unit of the node's time. Default 100 ms.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Ticks without a leader before an election; random in [n, 2n). Default 6.</summary>
    public int ElectionTicks { get; init; } = 6;

    /// <summary>
    /// Whether followers apply each commit at once: for programs that watch the state machine of a follower; set it at all members. That doubles the
    /// messages of a write that is alone. Default false: they apply it a tick later at most. Linearizable reads never wait for that.
    /// </summary>
    public bool EagerCommit { get; init; }

    /// <summary>
    /// If set, a snapshot is taken after this many entries, and up to twice as many stay in memory; 0 = never. If not, it reads 10,000,
    /// and a snapshot also waits until the log since the last one has 60 % of that one's size.
    /// </summary>
    public int SnapshotEntries { get => _snapshotEntries ?? DefaultSnapshotEntries; init => _snapshotEntries = value; }

    /// <summary>
    /// A snapshot is also taken after commands of so many bytes, or as many as the last snapshot has if that is more; so many stay in memory for slow
    /// followers. Default 64 MiB. No snapshot is taken for it while <see cref="SnapshotEntries"/> is 0. For members that are catching up,
    /// a leader keeps older entries too, up to this size or that of the snapshot, whichever is more.
    /// </summary>
    public long SnapshotBytes { get; init; } = 64 << 20;

    /// <summary>
    /// Most bytes of commands that wait for this node's disk and state machine. What would exceed it waits outside: proposals with their callers,
    /// entries from the leader on their way. Heartbeats, votes and reads go on. Default 64 MiB.
    /// </summary>
    public long MaxPendingBytes { get; init; } = 64 << 20;

    /// <summary>
    /// How many snapshots stay beside the newest, with the log from the oldest on: so many may be damaged, and the node still starts. Default and
    /// least 1.
    /// </summary>
    public int OldSnapshots { get; init; } = 1;

    /// <summary>Largest command. Default 8 MiB; at most 32 MiB.</summary>
    public int MaxCommandBytes { get; init; } = 8 << 20;

    /// <summary>A log file of this size is closed and a new one started. Default 16 MiB.</summary>
    public int SegmentBytes { get; init; } = 16 << 20;

    /// <summary>
    /// Keys of 32 bytes for encryption at rest with AES-256-GCM: the first one writes, the others are for files that were written earlier. Empty
    /// (default) = files are not encrypted. To rotate, open with the new key before the old one; the old one is needed until a snapshot with the
    /// new one has replaced what it wrote (twice).
    /// </summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> DataKeys { get; init; } = [];

    /// <summary>The clock of ticks.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Gets role changes, snapshots and faults; null = nobody.</summary>
    public ILogger? Logger { get; init; }

    internal bool HasSnapshotEntries => _snapshotEntries is not null;

    /// <summary>Where log and snapshots are; tests make it slow, let it fail, or simulate it.</summary>
    internal IFileSystem Files { get; init; } = HostSystem.Files;
}
