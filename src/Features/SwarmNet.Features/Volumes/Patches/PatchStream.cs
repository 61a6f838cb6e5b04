using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using Google.Protobuf;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>
/// Messages to and from another node, each after its length. It reads no more than it returns, so rsync can follow. Its calls block, as
/// the work on files between them does, so it is used on an <see cref="OwnThread"/>.
/// </summary>
internal sealed class PatchStream(RsyncPeer peer, CancellationToken cancellationToken)
{
    private const int MaxMessageBytes = 1 << 20;

    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly XxHash128 _written = new();
    private readonly XxHash128 _read = new();
    private byte[] _input = new byte[sizeof(int)];

    /// <summary>Writes a message, and sends it with all before it.</summary>
    public void Send(PatchMessage message)
    {
        Write(message);
        Flush();
    }

    public void End() => Send(new() { End = ByteString.CopyFrom(_written.GetCurrentHash()) });

    public void Write(PatchMessage message)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var size = message.CalculateSize();
        var bytes = _output.GetSpan(sizeof(int) + size)[..(sizeof(int) + size)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, size);
        message.WriteTo(bytes[sizeof(int)..]);
        _written.Append(bytes[sizeof(int)..]);
        _output.Advance(bytes.Length);
        if (_output.WrittenCount >= NodeFrames.MaxBytes)
        {
            Flush();
        }
    }

    /// <summary>The last message is returned only if its checksum is right.</summary>
    public PatchMessage Read()
    {
        Wait(peer.Input.ReadExactlyAsync(_input.AsMemory(0, sizeof(int)), cancellationToken));
        var size = BinaryPrimitives.ReadInt32BigEndian(_input);
        if (size is < 0 or > MaxMessageBytes)
        {
            throw new CopyException($"a message of the patch is longer than {Wording.Bytes(MaxMessageBytes)}", CopyFault.NoBasis);
        }

        _input = _input.Length < size ? new byte[size] : _input;
        Wait(peer.Input.ReadExactlyAsync(_input.AsMemory(0, size), cancellationToken));
        var message = PatchMessage.Parser.ParseFrom(_input, 0, size);
        if (message.HasEnd && !message.End.Span.SequenceEqual(_read.GetCurrentHash()))
        {
            throw new CopyException("the checksum of the patch is wrong", CopyFault.Differs);
        }

        _read.Append(_input.AsSpan(0, size));
        return message;
    }

    private static void Wait(ValueTask call) => call.AsTask().GetAwaiter().GetResult();

    private void Flush()
    {
        foreach (var piece in new ByteRange(0, _output.WrittenCount).Split(NodeFrames.MaxBytes))
        {
            Wait(peer.WriteAsync(_output.WrittenMemory[(int)piece.Start..(int)piece.End], cancellationToken));
        }

        _output.ResetWrittenCount();
    }
}
