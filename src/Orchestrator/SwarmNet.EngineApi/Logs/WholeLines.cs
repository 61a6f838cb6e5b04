using System.Runtime.CompilerServices;
using Google.Protobuf;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Logs;

/// <summary>Joins the parts in which engines store a long line, so that no prefix and no other task's line comes between them.</summary>
internal static class WholeLines
{
    // A part has 16 KiB, less a character that would be split.
    private const int PartBytes = (16 << 10) - 3;
    private const int MaxLineBytes = 1 << 20;
    private const int MaxOpenLines = 64;

    public static async IAsyncEnumerable<LogMessage> JoinAsync(
        IAsyncEnumerable<LogMessage> parts, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Dictionary<(string?, LogStream), List<LogMessage>> open = [];
        await foreach (var part in parts.WithCancellation(cancellationToken))
        {
            var key = (part.Context?.TaskId, part.Stream);
            open.Remove(key, out var line);
            line?.Add(part);
            var goesOn = part.Data.Length >= PartBytes && part.Data[^1] != '\n';
            var hasRoom = open.Count < MaxOpenLines && (line?.Sum(one => one.Data.Length) ?? 0) < MaxLineBytes;
            if (goesOn && hasRoom)
            {
                open[key] = line ?? [part];
            }
            else
            {
                yield return line is null ? part : Join(line);
            }
        }

        foreach (var line in open.Values)
        {
            yield return Join(line);
        }
    }

    private static LogMessage Join(List<LogMessage> parts)
    {
        using var line = new MemoryStream();
        parts.ForEach(part => part.Data.WriteTo(line));
        return new(parts[0]) { Data = UnsafeByteOperations.UnsafeWrap(line.ToArray()) };
    }
}
