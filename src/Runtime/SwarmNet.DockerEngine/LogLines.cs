using System.Buffers;
using System.Globalization;
using System.Text;
using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine;

/// <summary>Takes one stream of <c>GET /containers/ID/logs?timestamps=true</c> apart: <c>2026-01-02T03:04:05.123456789Z text</c>, line by line.</summary>
internal sealed class LogLines(bool isError)
{
    // The engine itself cuts lines at 16 KiB.
    private const int MaxLineBytes = 1 << 20;

    private readonly ArrayBufferWriter<byte> _rest = new();

    /// <summary>The lines that end in these bytes, after what came before.</summary>
    public IEnumerable<ContainerLogEntry> Add(ReadOnlyMemory<byte> bytes)
    {
        while (bytes.Span.IndexOf((byte)'\n') is var end and >= 0)
        {
            _rest.Write(bytes.Span[..(end + 1)]);
            bytes = bytes[(end + 1)..];
            yield return Take();
        }

        _rest.Write(bytes.Span);
        if (_rest.WrittenCount > MaxLineBytes)
        {
            yield return Take();
        }
    }

    /// <summary>What was written without a line's end.</summary>
    public IEnumerable<ContainerLogEntry> Finish() => _rest.WrittenCount > 0 ? [Take()] : [];

    private ContainerLogEntry Take()
    {
        var line = _rest.WrittenSpan.ToArray();
        _rest.ResetWrittenCount();
        var space = line.AsSpan().IndexOf((byte)' ');
        return space > 0 && DateTimeOffset.TryParse(Encoding.ASCII.GetString(line, 0, space), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? new ContainerLogEntry(isError, time, line.AsMemory(space + 1))
            : new ContainerLogEntry(isError, default, line);
    }
}
