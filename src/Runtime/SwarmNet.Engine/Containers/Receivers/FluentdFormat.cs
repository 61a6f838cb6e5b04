using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using MessagePack;

namespace SwarmNet.Engine.Containers.Receivers;

/// <summary>Fluentd's forward protocol, message mode, with Docker's fields (docs.fluentd.org, Forward Protocol Specification v1).</summary>
/// <param name="source">Who writes.</param>
/// <param name="hasSubSeconds">Times are of the extension type EventTime.</param>
/// <param name="isAcknowledged">Each line has an id, and the receiver sends it back.</param>
internal sealed class FluentdFormat(LogSource source, bool hasSubSeconds, bool isAcknowledged) : ILogFormat
{
    private const sbyte EventTime = 0;

    private readonly ArrayBufferWriter<byte> _message = new();
    private string _id = "";

    public IEnumerable<ReadOnlyMemory<byte>> Encode(ContainerLogEntry entry, bool isStream)
    {
        _message.ResetWrittenCount();
        var writer = new MessagePackWriter(_message);
        writer.WriteArrayHeader(isAcknowledged ? 4 : 3);
        writer.Write(source.Tag);
        WriteTime(ref writer, entry.Time);
        var isPart = Severity.IsPart(entry);
        writer.WriteMapHeader(source.Attributes.Count + (isPart ? 5 : 4));
        Write(ref writer, "container_id", source.Id);
        Write(ref writer, "container_name", "/" + source.Name);
        Write(ref writer, "source", entry.IsError ? "stderr" : "stdout");
        writer.Write("log");
        writer.WriteString(Severity.TextOf(entry).Span);
        if (isPart)
        {
            Write(ref writer, "partial_message", "true");
        }

        foreach (var (name, value) in source.Attributes)
        {
            Write(ref writer, name, value);
        }

        if (isAcknowledged)
        {
            _id = Convert.ToBase64String(Guid.NewGuid().ToByteArray());
            writer.WriteMapHeader(1);
            Write(ref writer, "chunk", _id);
        }

        writer.Flush();
        return [_message.WrittenMemory];
    }

    public bool IsConfirmedBy(ReadOnlyMemory<byte> answer)
    {
        if (!isAcknowledged)
        {
            return true;
        }

        // {"ack": "ID"}: nothing in it has more than one way to be written.
        byte[] expected = [0x81, 0xa3, .. "ack"u8, (byte)(0xa0 | _id.Length), .. Encoding.ASCII.GetBytes(_id)];
        return answer.Length <= expected.Length && answer.Span.SequenceEqual(expected.AsSpan(0, answer.Length))
            ? answer.Length == expected.Length : throw new FormatException("fluentd has confirmed something else than the line that it was sent");
    }

    private static void Write(ref MessagePackWriter writer, string name, string value)
    {
        writer.Write(name);
        writer.Write(value);
    }

    /// <summary>Whole seconds, or seconds u32 and nanoseconds u32 in network order.</summary>
    private void WriteTime(ref MessagePackWriter writer, DateTimeOffset time)
    {
        if (!hasSubSeconds)
        {
            writer.Write(time.ToUnixTimeSeconds());
            return;
        }

        var bytes = new byte[2 * sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, (uint)time.ToUnixTimeSeconds());
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(sizeof(uint)), (uint)(time.Ticks % TimeSpan.TicksPerSecond * 100));
        writer.WriteExtensionFormat(new ExtensionResult(EventTime, new ReadOnlySequence<byte>(bytes)));
    }
}
