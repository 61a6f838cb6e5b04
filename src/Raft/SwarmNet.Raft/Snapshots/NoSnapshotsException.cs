namespace SwarmNet.Raft;

/// <summary>A state machine lacks a snapshot method. That compiles, because the interface has defaults for its obsolete signatures.</summary>
internal sealed class NoSnapshotsException(string message) : NotSupportedException(message);
