using System.Runtime.CompilerServices;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Logs;

/// <summary>
/// Reads a service's logs so that each replica's ended tasks come before their successors, on whichever nodes they ran. A node that does
/// not answer holds the others up only briefly, and its lines follow whenever they arrive. One instance serves one request.
/// </summary>
internal sealed class ReplicaHistory(ILogSource source, LogSubscriptionOptions options, TimeProvider time)
{
    private static readonly TimeSpan s_firstWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_laterWait = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_lookPeriod = TimeSpan.FromSeconds(1);

    private readonly List<LogPass> _open = [];
    private readonly List<ControlException> _gaps = [];
    private readonly HashSet<string> _lateNodes = [];
    private readonly HashSet<string> _missingNodes = [];
    private readonly Queue<LogMessage> _notices = [];
    private readonly HashSet<string> _downNodes = [];
    private long? _lookedAt;

    /// <summary>Whether late and missing lines are named in lines of standard error. A terminal's log has no such stream.</summary>
    public bool WritesNotices { get; init; }

    /// <summary>A node's name, by its ID.</summary>
    public Func<string, string> NameOf { get; init; } = id => id;

    /// <summary>The service's tasks that were running when their nodes went down. A silent node's log looks like an empty one.</summary>
    public Func<IEnumerable<SwarmTask>> FindStranded { get; init; } = () => [];

    /// <exception cref="ControlException">At the end, if lines are missing.</exception>
    public async IAsyncEnumerable<LogMessage> ReadAsync(
        string serviceId, List<SwarmTask> tasks, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var generations = new Queue<List<SwarmTask>>(EndedGenerations(tasks));
        var ended = generations.SelectMany(generation => generation).Select(task => task.Id).ToHashSet();
        LogPass? awaited = null;
        LogPass? rest = null;
        try
        {
            while (rest is null || _open.Count > 0)
            {
                if (awaited is null && generations.TryDequeue(out var generation))
                {
                    awaited = BeginGeneration(generation, cancellationToken);
                }
                else if (awaited is null && rest is null)
                {
                    rest = Begin(SelectorOfRest(serviceId, tasks, ended), options, [], cancellationToken);
                }
                else if (await FindReadyAsync(isHoldingUp: awaited is not null, cancellationToken) is not { } ready)
                {
                    NoteLate(awaited?.Unheard ?? []);
                    awaited = null;
                }
                else if (!await ready.HasNext)
                {
                    await EndAsync(ready);
                    awaited = ready == awaited ? null : awaited;
                }
                else if (ready.Take() is var line && (ready != rest || !ended.Contains(line.Context?.TaskId ?? "")))
                {
                    yield return line;
                }

                NoteDownNodes();
                while (_notices.TryDequeue(out var notice))
                {
                    yield return notice;
                }
            }
        }
        finally
        {
            foreach (var pass in _open)
            {
                await pass.DisposeAsync();
            }
        }

        if (_gaps.Count > 0)
        {
            throw new ControlException(_gaps[0].Code, string.Join('\n', _gaps.Select(gap => gap.Message).Distinct()));
        }
    }

    /// <summary>The ended tasks that have a successor, the oldest generation first.</summary>
    private IEnumerable<List<SwarmTask>> EndedGenerations(List<SwarmTask> tasks)
    {
        // A tail of -1 asks for no old lines.
        var replicas = options.Tail == -1 ? [] : tasks.GroupBy(task => (task.Slot, task.Slot == 0 ? task.NodeId : ""));
        return replicas.SelectMany(replica => replica.OrderByDescending(task => task.Meta?.CreatedAt).Index().Skip(1))
            .Where(one => one.Item.Status?.State > TaskState.Running)
            .GroupBy(one => one.Index, one => one.Item).OrderByDescending(one => one.Key).Select(generation => generation.ToList());
    }

    /// <summary>Only the service's selector finds the tasks that are still to come.</summary>
    private LogSelector SelectorOfRest(string serviceId, List<SwarmTask> tasks, HashSet<string> ended) => options.Follow || ended.Count == 0
        ? new() { ServiceIds = { serviceId } }
        : new() { TaskIds = { tasks.Select(task => task.Id).Except(ended) } };

    /// <summary>Returns the pass to wait for; null if all of these tasks are on nodes that have been late before.</summary>
    private LogPass? BeginGeneration(List<SwarmTask> generation, CancellationToken cancellationToken)
    {
        LogPass? awaited = null;
        foreach (var part in generation.GroupBy(task => _lateNodes.Contains(task.NodeId)))
        {
            var selector = new LogSelector { TaskIds = { part.Select(task => task.Id) } };
            var pass = Begin(selector, new(options) { Follow = false }, [.. part], cancellationToken);
            awaited = part.Key ? awaited : pass;
        }

        return awaited;
    }

    private LogPass Begin(LogSelector selector, LogSubscriptionOptions asked, List<SwarmTask> ended, CancellationToken cancellationToken)
    {
        _open.Add(new LogPass(token => source.SubscribeAsync(selector, asked, token), ended, cancellationToken));
        return _open[^1];
    }

    /// <summary>The oldest pass that has a line or has ended; null if none gets ready in time.</summary>
    private async ValueTask<LogPass?> FindReadyAsync(bool isHoldingUp, CancellationToken cancellationToken)
    {
        if (!_open.Exists(IsReady))
        {
            var timeout = !isHoldingUp ? s_lookPeriod : _lateNodes.Count == 0 ? s_firstWait : s_laterWait;

            // The timeout is one of the tasks, because a wait that is abandoned would stay attached to the passes.
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            await Task.WhenAny(_open.Select(pass => pass.HasNext).Append(Task.Delay(timeout, time, waiting.Token)));
            await waiting.CancelAsync();
            cancellationToken.ThrowIfCancellationRequested();
        }

        return _open.Find(IsReady);

        static bool IsReady(LogPass pass) => pass.HasNext.IsCompleted;
    }

    private void NoteDownNodes()
    {
        if (_lookedAt is { } at && time.GetElapsedTime(at) < s_lookPeriod / 2)
        {
            return;
        }

        _lookedAt = time.GetTimestamp();
        var stranded = FindStranded().ToList();
        _downNodes.IntersectWith(stranded.Select(task => task.NodeId));
        foreach (var task in stranded)
        {
            if (_downNodes.Add(task.NodeId))
            {
                Notify(task, "is down, so lines of its tasks are missing");
            }
        }
    }

    private void NoteLate(List<SwarmTask> unheard)
    {
        foreach (var task in unheard)
        {
            if (_lateNodes.Add(task.NodeId))
            {
                Notify(task, "has not answered yet, so the lines of its ended tasks may come late");
            }
        }
    }

    private async Task EndAsync(LogPass pass)
    {
        _open.Remove(pass);
        await pass.DisposeAsync();
        if (pass.Gap is not { } gap)
        {
            return;
        }

        _gaps.Add(gap);

        // A followed log does not come to the error at its end, which lists the IDs of the missing nodes.
        foreach (var task in options.Follow ? pass.Ended : [])
        {
            if (gap.Message.Contains(task.NodeId, StringComparison.Ordinal) && _missingNodes.Add(task.NodeId))
            {
                Notify(task, "is not available, so lines of its ended tasks are missing");
            }
        }
    }

    /// <summary>Docker's client stops at an error in the stream and at a line without a task, so this is a line of the task.</summary>
    private void Notify(SwarmTask task, string trouble)
    {
        if (WritesNotices && task.NodeId.Length > 0)
        {
            _notices.Enqueue(new LogMessage
            {
                Context = new() { ServiceId = task.ServiceId, NodeId = task.NodeId, TaskId = task.Id },
                Timestamp = Timestamp.FromDateTimeOffset(time.GetUtcNow()),
                Stream = LogStream.Stderr,
                Data = ByteString.CopyFromUtf8($"swarm: warning: node {NameOf(task.NodeId)} {trouble}\n"),
            });
        }
    }
}
