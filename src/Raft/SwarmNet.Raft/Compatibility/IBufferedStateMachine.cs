using System.Buffers;
using System.ComponentModel;

namespace SwarmNet.Raft;

/// <summary>
/// The snapshot methods of state machines that hold a snapshot in memory. Implement <see cref="IStateMachine"/>, not this interface.
/// It is separate because its <see cref="CaptureSnapshot"/> differs from the current one only in the return type.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IBufferedStateMachine
{
    /// <summary>Captures the state, and returns the action that writes it.</summary>
    [Obsolete("Implement Action<Stream> CaptureSnapshot().")]
    Action<IBufferWriter<byte>> CaptureSnapshot() => throw BufferedSnapshots.Missing(this, "Action<Stream> CaptureSnapshot()");
}
