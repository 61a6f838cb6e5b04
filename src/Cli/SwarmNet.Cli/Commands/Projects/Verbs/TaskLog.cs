using System.Globalization;
using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>A line of a task's output, without its line feed.</summary>
internal sealed record LogLine(string Time, byte[] Text, bool IsError)
{
    /// <summary>Seconds since 1970, as the API's <c>since</c> counts them.</summary>
    public decimal Seconds => DateTimeOffset.TryParse(Time, CultureInfo.InvariantCulture, out var time)
        ? (decimal)(time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerSecond
        : 0;
}

/// <summary>Reads one task's log. Each read goes on where the one before has ended.</summary>
internal sealed class TaskLog(EngineClient client, TaskResponse task)
{
    // A longer line is printed in parts.
    private const int MaxLineBytes = 1 << 20;

    private LogLine? _last;

    // Lines that were written together have the same time.
    private int _linesAtLastTime;

    /// <summary>Where the first read begins.</summary>
    public string Since { get; init; } = "";

    /// <param name="follows">Whether to wait for the container's end. Without access to its node, the read returns at once.</param>
    /// <param name="tail">The number of lines from the end, for the first read.</param>
    public IEnumerable<LogLine> Read(bool follows, string tail = "all")
    {
        var since = _last?.Seconds.ToString("F9", CultureInfo.InvariantCulture) ?? Since;
        var (knownTime, known) = (_last?.Time, _linesAtLastTime);
        using var response =
            Open($"{task.ID}/logs?stdout=1&stderr=1&timestamps=1&tail={tail}&since={Query.Escape(since)}", follows);
        var body = response.Content.ReadAsStream();
        foreach (var line in LinesOf(task.Container.TTY == true ? TerminalFrames(body) : LogStream.Frames(body)))
        {
            if (line.Time == knownTime && known > 0)
            {
                known--;
                continue;
            }

            _linesAtLastTime = line.Time == _last?.Time ? _linesAtLastTime + 1 : 1;
            _last = line;
            yield return line;
        }

        // A tail may have begun among the lines of one time, so their count says nothing.
        _linesAtLastTime = tail == "all" ? _linesAtLastTime : int.MaxValue;
    }

    private static IEnumerable<(bool IsError, byte[] Bytes)> TerminalFrames(Stream body)
    {
        using var reader = new BufferedStream(body);
        List<byte> line = [];
        while (reader.ReadByte() is >= 0 and var next)
        {
            line.Add((byte)next);
            if (next == '\n' || line.Count == MaxLineBytes)
            {
                yield return (false, [.. line]);
                line.Clear();
            }
        }

        if (line.Count > 0)
        {
            yield return (false, [.. line]);
        }
    }

    /// <summary>A node cuts a long line into several frames, each with a time.</summary>
    private static IEnumerable<LogLine> LinesOf(IEnumerable<(bool IsError, byte[] Bytes)> frames)
    {
        Dictionary<bool, LogLine> begun = [];
        foreach (var (isError, bytes) in frames)
        {
            var space = Array.IndexOf(bytes, (byte)' ');
            var isWhole = bytes is [.., (byte)'\n'];
            begun.Remove(isError, out var start);
            var text = bytes[(space + 1)..^(isWhole ? 1 : 0)];
            var line = new LogLine(Encoding.UTF8.GetString(bytes, 0, Math.Max(space, 0)), [.. start?.Text ?? [], .. text], isError);
            if (isWhole || line.Text.Length >= MaxLineBytes)
            {
                yield return line;
            }
            else
            {
                begun[isError] = line;
            }
        }

        foreach (var line in begun.Values)
        {
            yield return line;
        }
    }

    /// <summary>A container's log is faster than its task's, and following it ends with the container.</summary>
    private HttpResponseMessage Open(string request, bool follows)
    {
        try
        {
            return client.Send(HttpMethod.Get, $"/containers/{request}&follow={follows}");
        }
        catch (EngineException)
        {
            return client.Send(HttpMethod.Get, $"/tasks/{request}");
        }
    }
}
