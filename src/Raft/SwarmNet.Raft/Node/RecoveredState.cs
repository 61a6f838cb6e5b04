namespace SwarmNet.Raft;

/// <summary>What a folder held; the snapshot has passed its check.</summary>
internal sealed record RecoveredState(SnapshotStore Snapshots, SnapshotHeader Snapshot, WriteAheadLog Log, LogContents Contents, PayloadTransforms Transforms);
