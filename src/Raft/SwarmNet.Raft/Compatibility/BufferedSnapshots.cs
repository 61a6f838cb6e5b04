using System.Buffers;

namespace SwarmNet.Raft;

#pragma warning disable CS0618 // This class calls the obsolete methods on behalf of the current ones.

/// <summary>Adapts the streamed snapshot methods of <see cref="IStateMachine"/> and the buffered ones to each other.</summary>
internal static class BufferedSnapshots
{
    public static Action<Stream> Capture(IBufferedStateMachine machine)
    {
        Action<IBufferWriter<byte>> write = machine.CaptureSnapshot();
        return stream =>
        {
            ArrayBufferWriter<byte> buffer = new();
            write(buffer);
            stream.Write(buffer.WrittenSpan);
        };
    }

    public static void Restore(IStateMachine machine, ulong index, Stream snapshot)
    {
        if (snapshot is ForwardedStream)
        {
            throw Missing(machine, "RestoreSnapshot(ulong, Stream)");
        }

        using MemoryStream buffer = new();
        snapshot.CopyTo(buffer);
        machine.RestoreSnapshot(index, new ReadOnlySequence<byte>(buffer.GetBuffer(), 0, (int)buffer.Length));
    }

    public static void Restore(IStateMachine machine, ulong index, ReadOnlySequence<byte> snapshot)
    {
        using ForwardedStream stream = new(snapshot.ToArray());
        machine.RestoreSnapshot(index, stream);
    }

    public static NotSupportedException Missing(object machine, string method) =>
        new($"The state machine {machine.GetType().Name} does not support snapshots. Implement {method}.")
        {
            Data = { [nameof(Missing)] = method },
        };

    /// <summary>Tells a missing snapshot method from a <see cref="NotSupportedException"/> that the user's own method throws.</summary>
    public static bool IsMissing(NotSupportedException fault) => fault.Data.Contains(nameof(Missing));

    /// <summary>Ends the recursion between the two default methods when a state machine implements neither.</summary>
    private sealed class ForwardedStream(byte[] bytes) : MemoryStream(bytes, writable: false);
}
