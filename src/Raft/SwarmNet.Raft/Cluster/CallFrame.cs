using System.Buffers.Binary;
using System.Text;

namespace SwarmNet.Raft;

/// <summary>
/// A question of one member to another, or its answer, on a connection beside Raft's own. Little endian:
/// <code>
/// greeting   0 8×u8 "SWCALL" 0 1      8 16×u8 0
/// frame      0 u32 bytes of the body      4 u32 number of the call      8 u8 kind      9 body
/// </code>
/// Answers come in any order.
/// </summary>
internal readonly record struct CallFrame(uint Number, CallKind Kind, byte[] Body)
{
    private const int HeaderBytes = 9;

    // Of an answer, a book or a sentence: these do not depend on the limit of commands.
    private const int OwnBodyBytes = 1 << 20;

    /// <summary>As long as that of <see cref="Frame"/>.</summary>
    public static ReadOnlyMemory<byte> Greeting { get; } = (byte[])[.. "SWCALL\0\u0001"u8, .. new byte[Frame.GreetingBytes - 8]];

    /// <exception cref="IOException">The connection has ended, or brings something else.</exception>
    public static async Task<CallFrame> ReadAsync(Stream stream, int maxCommandBytes, CancellationToken cancellationToken)
    {
        byte[] header = new byte[HeaderBytes];
        await stream.ReadExactlyAsync(header, cancellationToken).ConfigureAwait(false);
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(header);
        if (length > Math.Max(maxCommandBytes, OwnBodyBytes))
        {
            throw new IOException($"A call of {length} bytes is too long; give all members the same MaxCommandBytes.");
        }

        byte[] body = new byte[length];
        await stream.ReadExactlyAsync(body, cancellationToken).ConfigureAwait(false);
        return new CallFrame(BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(4)), (CallKind)header[8], body);
    }

    /// <summary>The answer that makes <see cref="Result"/> throw what says the same.</summary>
    public static CallFrame Failure(uint number, Exception exception) => new(
        number,
        exception switch
        {
            RaftNotLeaderException or RaftBusyException or RaftUnavailableException or RaftStoppedException => CallKind.NotNow,
            RaftMembershipException or ArgumentException => CallKind.Refused,
            RaftDiskFullException => CallKind.DiskFull,
            _ => CallKind.Lost,
        },
        Encoding.UTF8.GetBytes(exception is RaftDiskFullException full ? full.Path : exception.Message));

    /// <summary>Of an answer from <paramref name="address"/>: its body, or a throw.</summary>
    public byte[] Result(string address) => Kind switch
    {
        CallKind.Done => Body,
        CallKind.NotNow => throw new RaftUnavailableException(Encoding.UTF8.GetString(Body)),
        CallKind.Refused => throw new RaftMembershipException(Encoding.UTF8.GetString(Body)),
        CallKind.DiskFull => throw new RaftDiskFullException($"{Encoding.UTF8.GetString(Body)} at {address}"),
        _ => throw new RaftProposalLostException(Encoding.UTF8.GetString(Body)),
    };

    public byte[] ToBytes()
    {
        byte[] bytes = new byte[HeaderBytes + Body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Body.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Number);
        bytes[8] = (byte)Kind;
        Body.CopyTo(bytes, HeaderBytes);
        return bytes;
    }
}
