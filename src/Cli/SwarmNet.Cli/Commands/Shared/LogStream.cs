using System.Buffers;
using System.Globalization;
using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary>
/// Logs of containers and services without a terminal: frames of an 8-byte header (stream, three zeros, length, big-endian) and the bytes of
/// one line, on one HTTP body.
/// </summary>
internal static class LogStream
{
    /// <summary>Copies frames to standard output and error until the body ends.</summary>
    public static void Copy(Stream body, CliContext context, Func<string, string>? format)
    {
        using var output = context.OpenOutput(false);
        using var error = context.OpenOutput(true);
        var (pending, isPendingError) = (new ArrayBufferWriter<byte>(), false);
        var frames = new FrameReader(body, Flush);
        while (frames.TryRead(out var isError, out var frame))
        {
            if (isError != isPendingError)
            {
                Flush();
                isPendingError = isError;
            }

            if (format is null)
            {
                pending.Write(frame.Span);
                continue;
            }

            foreach (var line in Encoding.UTF8.GetString(frame.Span.TrimEnd((byte)'\n')).Split('\n'))
            {
                Encoding.UTF8.GetBytes(format(line), pending);
                pending.Write("\n"u8);
            }
        }

        void Flush()
        {
            if (pending.WrittenCount > 0)
            {
                var target = isPendingError ? error : output;
                target.Write(pending.WrittenSpan);
                target.Flush();
                pending.ResetWrittenCount();
            }
        }
    }

    /// <summary>The frames as they come, each with whether it is of standard error.</summary>
    public static IEnumerable<(bool IsError, byte[] Bytes)> Frames(Stream body)
    {
        var frames = new FrameReader(body, static () => { });
        while (frames.TryRead(out var isError, out var frame))
        {
            yield return (isError, frame.ToArray());
        }
    }

    public static void AddCommon(Query query, FlagSet flags, TimeProvider time)
    {
        if (flags.IsSet("follow"))
        {
            query["follow"] = "1";
        }

        if (flags.IsSet("timestamps"))
        {
            query["timestamps"] = "1";
        }

        if (flags.Text("since").Length > 0)
        {
            query["since"] = Timestamp(flags.Text("since"), time);
        }
    }

    /// <summary>A moment as the API wants it (seconds and nanoseconds): from a Go duration back from now, a date, or seconds.</summary>
    public static string Timestamp(string text, TimeProvider time)
    {
        try
        {
            var nanoseconds = GoDuration.Parse(text);
            return ToSeconds(time.GetUtcNow().AddTicks(-nanoseconds / 100));
        }
        catch (FormatException)
        {
            // Not a duration.
        }

        if (text.Contains('-', StringComparison.Ordinal))
        {
            return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var moment)
                ? ToSeconds(moment)
                : throw new CliException($"invalid value for \"since\": failed to parse value as time or duration: {GoText.Quote(text)}");
        }

        return text;
    }

    private static string ToSeconds(DateTimeOffset moment) =>
        string.Create(CultureInfo.InvariantCulture, $"{moment.ToUnixTimeSeconds()}.{moment.UtcTicks % TimeSpan.TicksPerSecond * 100:D9}");
}
