using System.Threading.Channels;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Logs;

/// <summary>One reader of logs, and the nodes that write for it.</summary>
internal sealed class LogSubscription(string id, LogSelector selector, LogSubscriptionOptions options, DateTimeOffset created)
{
    // A full channel holds the publishing streams back, and flow control the nodes.
    private const int Capacity = 1024;

    private readonly Lock _lock = new();
    private readonly HashSet<string> _nodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _writing = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LogProgress> _progress = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _missing = new(StringComparer.Ordinal);
    private readonly Channel<LogMessage> _messages = Channel.CreateBounded<LogMessage>(Capacity);

    public string Id { get; } = id;

    public bool Follows => options.Follow;

    public ChannelReader<LogMessage> Messages => _messages.Reader;

    /// <summary>Why lines are missing; empty when none are.</summary>
    public IReadOnlyCollection<string> Missing
    {
        get
        {
            lock (_lock)
            {
                return [.. _missing];
            }
        }
    }

    /// <summary>What a node is told. A second time it is asked for all lines, because a tail could leave out those of the gap.</summary>
    public SubscriptionMessage MessageFor(string nodeId)
    {
        var asked = options.Clone();
        lock (_lock)
        {
            if (!_progress.TryAdd(nodeId, NewProgress()))
            {
                asked.Tail = Math.Max(asked.Tail, 0);
                _progress[nodeId].IsResumed = true;
            }
        }

        return new() { Id = Id, Selector = selector, Options = asked };
    }

    /// <summary>Begins a node's stream of lines, which replaces its earlier ones, and returns its number.</summary>
    public int BeginStream(string nodeId)
    {
        lock (_lock)
        {
            _progress.TryAdd(nodeId, NewProgress());
            return _progress[nodeId].BeginStream();
        }
    }

    /// <summary>Whether the task is one of those asked for.</summary>
    public bool Matches(SwarmTask task)
        => selector.ServiceIds.Contains(task.ServiceId) || selector.TaskIds.Contains(task.Id) || (task.NodeId.Length > 0 && selector.NodeIds.Contains(task.NodeId));

    /// <summary>Looks which nodes have matching tasks; the ones that are new.</summary>
    public List<string> Look(StoreView view, Func<string, bool> isConnected)
    {
        var tasks = selector.ServiceIds.SelectMany(view.TasksOfService)
            .Concat(selector.TaskIds.Select(view.Tasks.Get).OfType<SwarmTask>())
            .ToList();
        lock (_lock)
        {
            var found = new List<string>();
            foreach (var nodeId in selector.NodeIds.Concat(tasks.Where(task => task.NodeId.Length > 0).Select(task => task.NodeId)))
            {
                if (!_nodes.Add(nodeId))
                {
                    continue;
                }

                if (isConnected(nodeId))
                {
                    _writing.Add(nodeId);
                    found.Add(nodeId);
                }
                else if (view.Nodes.Get(nodeId) is not null || selector.NodeIds.Contains(nodeId))
                {
                    // A node that was removed took its logs along, so there is nothing to ask again for.
                    _missing.Add($"node {nodeId} is not available");
                }
            }

            if (!Follows)
            {
                foreach (var task in tasks.Where(task => task.NodeId.Length == 0 && task.DesiredState < TaskState.Shutdown))
                {
                    _missing.Add($"task {task.Id} has not been scheduled");
                }
            }

            CompleteIfDone();
            return found;
        }
    }

    /// <summary>Whether this node writes for this reader.</summary>
    public bool Wants(string nodeId)
    {
        lock (_lock)
        {
            return _nodes.Contains(nodeId);
        }
    }

    /// <summary>The node has written all, or (with a reason) will not.</summary>
    public void Done(string nodeId, string? missing)
    {
        lock (_lock)
        {
            if (_writing.Remove(nodeId) && missing is not null)
            {
                _missing.Add(missing);
            }

            CompleteIfDone();
        }
    }

    /// <summary>Hands a line to the reader unless it has had it; false when the reader has left, or the stream was replaced.</summary>
    public async ValueTask<bool> WriteAsync(LogMessage message, int stream, CancellationToken cancellationToken)
    {
        while (await _messages.Writer.WaitToWriteAsync(cancellationToken))
        {
            lock (_lock)
            {
                var progress = _progress[message.Context.NodeId];
                if (progress.Stream != stream || progress.Skips(message))
                {
                    return progress.Stream == stream;
                }

                if (_messages.Writer.TryWrite(message))
                {
                    progress.Note(message);
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>No more lines come, for this reason.</summary>
    public void End(string reason)
    {
        lock (_lock)
        {
            _missing.Add(reason);
        }

        Close();
    }

    /// <summary>The reader leaves.</summary>
    public void Close() => _messages.Writer.TryComplete();

    // A tail of -1 asks for no old lines.
    private LogProgress NewProgress() => new(options.Tail == -1 ? Timestamp.FromDateTimeOffset(created) : null);

    private void CompleteIfDone()
    {
        if (!Follows && _writing.Count == 0)
        {
            _messages.Writer.TryComplete();
        }
    }
}
