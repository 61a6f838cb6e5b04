using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace SwarmNet.Engine.Containers.Receivers;

/// <summary>The journal's own protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL), with Docker's fields: <c>journalctl CONTAINER_NAME=web</c>.</summary>
internal sealed class JournaldFormat : ILogFormat
{
    private readonly ArrayBufferWriter<byte> _message = new();
    private readonly int _sourceBytes;

    public JournaldFormat(LogSource source)
    {
        Field("CONTAINER_ID", source.ShortId);
        Field("CONTAINER_ID_FULL", source.Id);
        Field("CONTAINER_NAME", source.Name);
        Field("CONTAINER_TAG", source.Tag);
        Field("IMAGE_NAME", source.ImageName);
        Field("SYSLOG_IDENTIFIER", source.Tag);
        foreach (var (name, value) in source.Attributes)
        {
            // Names have capitals, digits and underscores, and begin with a capital.
            var field = new string([.. name.ToUpperInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_')]).TrimStart('_');
            if (field.Length > 0 && !char.IsAsciiDigit(field[0]))
            {
                Field(field, value);
            }
        }

        _sourceBytes = _message.WrittenCount;
    }

    public IEnumerable<ReadOnlyMemory<byte>> Encode(ContainerLogEntry entry, bool isStream)
    {
        var source = _message.WrittenSpan[.._sourceBytes].ToArray();
        _message.ResetWrittenCount();
        _message.Write(source);
        Field("PRIORITY", Severity.Of(entry).ToString(CultureInfo.InvariantCulture));
        Field("SYSLOG_TIMESTAMP", entry.Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture));
        if (Severity.IsPart(entry))
        {
            Field("CONTAINER_PARTIAL_MESSAGE", "true");
        }

        Field("MESSAGE", Severity.TextOf(entry).Span);
        return [_message.WrittenMemory];
    }

    private void Field(string name, string value) => Field(name, Encoding.UTF8.GetBytes(value));

    private void Field(string name, ReadOnlySpan<byte> value)
    {
        _message.Write(Encoding.ASCII.GetBytes(name));
        if (value.Contains((byte)'\n'))
        {
            _message.Write("\n"u8);
            BinaryPrimitives.WriteUInt64LittleEndian(_message.GetSpan(sizeof(ulong)), (ulong)value.Length);
            _message.Advance(sizeof(ulong));
        }
        else
        {
            _message.Write("="u8);
        }

        _message.Write(value);
        _message.Write("\n"u8);
    }
}
