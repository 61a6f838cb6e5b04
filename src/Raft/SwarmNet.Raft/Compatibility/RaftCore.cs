using System.Runtime.CompilerServices;

namespace SwarmNet.Raft;

public sealed partial class RaftCore
{
    /// <summary>Records a durable snapshot, and keeps the last <paramref name="keepEntries"/> entries whatever their size.</summary>
    [Obsolete("Use the overload with optional parameters.")]
    [OverloadResolutionPriority(-1)]
    public void SnapshotTaken(ulong index, int keepEntries) => SnapshotTaken(index, keepEntries, long.MaxValue);
}
