using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Logs;

/// <summary>
/// How far one reader has got in the logs of one node's tasks. A node that connects again sends its logs from their start, and this
/// leaves out what the reader has had. Not thread-safe.
/// </summary>
/// <param name="notBefore">For a reader that wants no old lines, when it subscribed; otherwise null.</param>
internal sealed class LogProgress(Timestamp? notBefore)
{
    /// <summary>The lines of further tasks may be repeated.</summary>
    public const int MaxTasks = 4096;

    private const int MaxIdLength = 64;

    private readonly Dictionary<string, Position> _positions = new(StringComparer.Ordinal);

    /// <summary>The number of the node's latest stream; 0 before its first.</summary>
    public int Stream { get; private set; }

    /// <summary>Whether the node has been asked again, and then for all lines.</summary>
    public bool IsResumed { get; set; }

    /// <summary>Begins the node's next stream, and returns its number.</summary>
    public int BeginStream()
    {
        foreach (var position in _positions.Values)
        {
            position.Repeated = 0;
        }

        return ++Stream;
    }

    /// <summary>Whether the reader has had this line of the latest stream, or did not ask for it.</summary>
    public bool Skips(LogMessage line)
    {
        if (line.Timestamp is not { } time)
        {
            return false;
        }

        if (!_positions.TryGetValue(line.Context.TaskId, out var last))
        {
            return IsResumed && notBefore is not null && time < notBefore;
        }

        if (last.Repeated is null || time > last.Time)
        {
            last.Repeated = null;
            return false;
        }

        // Lines that were read together have the same time, and a tail may have begun among them.
        if (time.Equals(last.Time) && ++last.Repeated >= last.Count && HashOf(line.Data) == last.Hash)
        {
            (last.Count, last.Repeated) = (last.Repeated.Value, null);
        }

        return true;
    }

    /// <summary>Records that the reader gets this line.</summary>
    public void Note(LogMessage line)
    {
        var task = line.Context.TaskId;
        if (line.Timestamp is not { } time
            || (!_positions.TryGetValue(task, out var last) && (_positions.Count == MaxTasks || task.Length > MaxIdLength)))
        {
            return;
        }

        last ??= _positions[task] = new Position { Time = time };
        (last.Count, last.Time, last.Hash) = (time.Equals(last.Time) ? last.Count + 1 : 1, time, HashOf(line.Data));
    }

    private static int HashOf(ByteString data)
    {
        var hash = default(HashCode);
        hash.AddBytes(data.Span);
        return hash.ToHashCode();
    }

    /// <summary>The last line of a task that the reader got.</summary>
    private sealed class Position
    {
        public required Timestamp Time { get; set; }

        /// <summary>How many lines with that time it got.</summary>
        public int Count { get; set; }

        public int Hash { get; set; }

        /// <summary>How many lines with that time the latest stream has repeated; null once that has passed the last line.</summary>
        public int? Repeated { get; set; }
    }
}
