using System.Globalization;
using System.Text;

namespace SwarmNet.Engine.Containers.Receivers;

/// <summary>
/// Syslog as Docker writes it: RFC 3164's form, for receivers on this host without its name, or RFC 5424's; a line feed between messages, or their lengths (RFC 5425) on TLS.
/// </summary>
/// <param name="source">Who writes.</param>
/// <param name="facility">RFC 5424, table 1.</param>
/// <param name="format">See <see cref="Protocol.LogDriverOptions.SyslogFormat"/>.</param>
/// <param name="isLocal">The receiver is on this host.</param>
/// <param name="hasLengths">Messages begin with their length.</param>
internal sealed class SyslogFormat(LogSource source, int facility, string format, bool isLocal, bool hasLengths) : ILogFormat
{
    public IEnumerable<ReadOnlyMemory<byte>> Encode(ContainerLogEntry entry, bool isStream)
    {
        var priority = (facility * 8) + Severity.Of(entry);
        var (time, tag, pid) = (entry.Time, source.Tag, Environment.ProcessId);
        var head = format switch
        {
            "rfc5424" => string.Create(CultureInfo.InvariantCulture, $"<{priority}>1 {time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'} {source.Host} {tag} {pid} {tag} - "),
            "rfc5424micro" => string.Create(CultureInfo.InvariantCulture, $"<{priority}>1 {time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'} {source.Host} {tag} {pid} {tag} - "),
            _ => string.Create(CultureInfo.InvariantCulture, $"<{priority}>{time.LocalDateTime:MMM} {time.LocalDateTime.Day,2} {time.LocalDateTime:HH:mm:ss} {(isLocal ? "" : source.Host + " ")}{tag}[{pid}]: "),
        };
        byte[] message = [.. Encoding.UTF8.GetBytes(head), .. Severity.TextOf(entry).Span, .. isStream && !hasLengths ? "\n"u8 : default];
        return [hasLengths ? [.. Encoding.ASCII.GetBytes(message.Length.ToString(CultureInfo.InvariantCulture) + " "), .. message] : message];
    }
}
