namespace SwarmNet.Engine.Containers.Receivers;

/// <summary>How a receiver wants lines.</summary>
internal interface ILogFormat
{
    /// <summary>A line as messages, each to be sent whole; valid until the next call.</summary>
    /// <param name="entry">The line.</param>
    /// <param name="isStream">What is sent has no ends of its own.</param>
    IEnumerable<ReadOnlyMemory<byte>> Encode(ContainerLogEntry entry, bool isStream);

    /// <summary>Whether what has come in so far is the whole answer to the last line; true from the start where receivers do not answer.</summary>
    /// <exception cref="FormatException">It is the answer to something else.</exception>
    bool IsConfirmedBy(ReadOnlyMemory<byte> answer) => true;
}

/// <summary>Syslog's severities (RFC 5424, table 2), which journald and GELF have, too.</summary>
internal static class Severity
{
    private const int Error = 3;
    private const int Informational = 6;

    public static int Of(ContainerLogEntry entry) => entry.IsError ? Error : Informational;

    /// <summary>The line without its line feed.</summary>
    public static ReadOnlyMemory<byte> TextOf(ContainerLogEntry entry) => IsPart(entry) ? entry.Line : entry.Line[..^1];

    /// <summary>More of the same line follows.</summary>
    public static bool IsPart(ContainerLogEntry entry) => !entry.Line.Span.EndsWith("\n"u8);
}
