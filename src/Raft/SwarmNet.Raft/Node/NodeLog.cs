using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>What a node logs. Event ids 3000 to 3099.</summary>
internal static partial class NodeLog
{
    [LoggerMessage(3000, LogLevel.Information, "Raft node {NodeId:x} is {Role} in term {Term}, leader {LeaderId:x}")]
    public static partial void Role(ILogger logger, ulong nodeId, RaftRole role, ulong term, ulong leaderId);

    [LoggerMessage(3001, LogLevel.Information, "Raft node {NodeId:x} took a snapshot at entry {Index}, {LengthBytes} bytes")]
    public static partial void Snapshot(ILogger logger, ulong nodeId, ulong index, long lengthBytes);

    [LoggerMessage(3002, LogLevel.Warning, "Raft node {NodeId:x} passes over the snapshot {Path}, which fails its check")]
    public static partial void DamagedSnapshot(ILogger logger, ulong nodeId, string path);

    [LoggerMessage(3003, LogLevel.Warning, "Raft node {NodeId:x} removed {LengthBytes} bytes of an unacknowledged write that a crash cut off")]
    public static partial void TornTail(ILogger logger, ulong nodeId, long lengthBytes);

    [LoggerMessage(3004, LogLevel.Critical, "Raft node {NodeId:x} stops")]
    public static partial void Fault(ILogger logger, ulong nodeId, Exception exception);

    [LoggerMessage(3005, LogLevel.Warning, "Raft node {NodeId:x} puts its snapshot off: {Reason}")]
    public static partial void SnapshotPutOff(ILogger logger, ulong nodeId, string reason);

    [LoggerMessage(3006, LogLevel.Warning, "Raft node {NodeId:x} forces a new cluster with itself as the only voter, by entry {Index}")]
    public static partial void Forced(ILogger logger, ulong nodeId, ulong index);

    [LoggerMessage(3007, LogLevel.Error, "Raft node {NodeId:x} waits: {Problem}")]
    public static partial void Full(ILogger logger, ulong nodeId, string problem);

    [LoggerMessage(3008, LogLevel.Information, "Raft node {NodeId:x} writes again: its disk has space")]
    public static partial void SpaceAgain(ILogger logger, ulong nodeId);

    [LoggerMessage(3009, LogLevel.Warning, "Raft node {NodeId:x} cannot send its snapshot: {Problem}")]
    public static partial void SnapshotUnsent(ILogger logger, ulong nodeId, string problem);

    [LoggerMessage(3010, LogLevel.Error, "Raft node {NodeId:x} keeps its whole log, in memory and on disk: {Problem}")]
    public static partial void NoSnapshots(ILogger logger, ulong nodeId, string problem);

    [LoggerMessage(
        3011,
        LogLevel.Warning,
        "Raft node {NodeId:x} keeps at most {LimitBytes} bytes of older entries, and member {MemberId:x} is further behind. It starts "
        + "again with a snapshot. If this repeats, give it a faster link or disk, or write less until it has caught up.")]
    public static partial void Outrun(ILogger logger, ulong nodeId, ulong memberId, long limitBytes);

    [LoggerMessage(3012, LogLevel.Information, "Raft node {NodeId:x} receives the leader's snapshot at entry {Index}")]
    public static partial void Receiving(ILogger logger, ulong nodeId, ulong index);

    [LoggerMessage(3013, LogLevel.Information, "Raft node {NodeId:x} has stored the leader's snapshot at entry {Index}")]
    public static partial void Received(ILogger logger, ulong nodeId, ulong index);
}
