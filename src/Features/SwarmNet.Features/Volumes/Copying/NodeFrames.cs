using System.Buffers;
using System.Buffers.Binary;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>
/// What a node writes to the leader during a transfer: a status of 16 bits, a length of 32, and that many bytes. Any status that is not
/// listed here is an HTTP status with its message, and ends the stream.
/// </summary>
internal static class NodeFrames
{
    /// <summary>Bytes for the other node.</summary>
    public const int Data = 0;

    /// <summary>The port at which the sender waits for a direct connection, as text.</summary>
    public const int Port = 1;

    /// <summary>How many more bytes have been sent over the direct connection, as text.</summary>
    public const int Sent = 2;

    /// <summary>The node's part has succeeded. The receiver of a move adds the ID of its staged copy.</summary>
    public const int Done = 200;

    public const int MaxBytes = 64 << 10;

    private const int HeadBytes = 6;

    public static byte[] Of(int status, ReadOnlySpan<byte> bytes)
    {
        var frame = new byte[HeadBytes + bytes.Length];
        BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)status);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(2), bytes.Length);
        bytes.CopyTo(frame.AsSpan(HeadBytes));
        return frame;
    }

    /// <summary>The bytes are valid until the buffer's next use. It grows as needed, because only relayed data has long frames.</summary>
    public static async Task<(int Status, Memory<byte> Bytes)> ReadAsync(
        Stream node, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken)
    {
        var head = buffer.GetMemory(HeadBytes)[..HeadBytes];
        await node.ReadExactlyAsync(head, cancellationToken);
        var (status, count) = (BinaryPrimitives.ReadUInt16BigEndian(head.Span), BinaryPrimitives.ReadInt32BigEndian(head.Span[2..]));
        var bytes = count is >= 0 and <= MaxBytes ? buffer.GetMemory(count)[..count] : throw new IOException("the transfer broke off");
        await node.ReadExactlyAsync(bytes, cancellationToken);
        return (status, bytes);
    }
}
