using System.Buffers;
using System.Runtime.CompilerServices;

namespace SwarmNet.Raft;

public partial interface IStateMachine : IBufferedStateMachine
{
    /// <summary>Replaces the whole state by a snapshot taken at <paramref name="index"/>.</summary>
    [Obsolete("Use the overload that takes a Stream.")]
    [OverloadResolutionPriority(-1)]
    void RestoreSnapshot(ulong index, ReadOnlySequence<byte> snapshot) => BufferedSnapshots.Restore(this, index, snapshot);
}
