using System.Collections.Concurrent;
using System.Text.Json;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Systems;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Prints the logs of services while their tasks come and go. One thread uses it, and each log is read by another.</summary>
internal sealed class LogFollower(CliContext context, LogPrinter printer)
{
    // Outlasts the election of a leader.
    private static readonly TimeSpan s_engineTimeout = TimeSpan.FromSeconds(20);

    // Each request for a log is audited, so one that cannot be followed is read only this often.
    private static readonly TimeSpan s_readPause = TimeSpan.FromSeconds(1);

    // How long the first node that does not answer holds up the other logs, and how long each further one does.
    private static readonly TimeSpan s_firstWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_laterWait = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, Reader> _readers = [];
    private readonly List<(Reader Reader, string Label)> _late = [];
    private readonly HashSet<string> _lateNodes = [];
    private long? _silentSince;

    /// <summary>The replica to show; 0 for all.</summary>
    public long Index { get; init; }

    /// <summary>As the API takes it; empty for no limit.</summary>
    public string Since { get; init; } = "";

    /// <summary>In seconds since 1970.</summary>
    public decimal Until { get; init; } = decimal.MaxValue;

    /// <summary>How long the manager takes to answer over this connection. A node is not late within that time.</summary>
    public TimeSpan Latency { get; init; }

    /// <summary>Whether a log could not be read.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Leaves out what these tasks have written so far.</summary>
    public void SkipPast(IEnumerable<TaskResponse> tasks)
    {
        var now = LogStream.Timestamp("0s", context.Time);
        foreach (var task in tasks)
        {
            _readers[task.ID] = new(new(context.Client, task) { Since = now }) { IsFinal = !ProjectService.IsLive(task) };
        }
    }

    /// <summary>Prints what each replica has written under its current version. Compose's log too outlasts only restarts.</summary>
    /// <param name="service">The service.</param>
    /// <param name="tail">The number of lines of each replica; null for all.</param>
    public void PrintPast(ProjectService service, int? tail)
    {
        SkipPast(service.Tasks);
        foreach (var slot in service.Slots.Where(slot => Index == 0 || service.IndexOf(slot[0]) == Index))
        {
            var started = slot.FindAll(HasLog);
            var tasks = started.FindAll(task => VersionOf(task) == VersionOf(started[^1]));
            var label = service.LabelOf(slot[0]);
            if (tail is { } count)
            {
                PrintTail(tasks, label, count);
            }
            else
            {
                tasks.ForEach(task => ReadPast(task, label, tail: null, isLatest: task == tasks[^1], line => printer.Write(label, line)));
            }
        }
    }

    /// <summary>Waits for the logs that <see cref="PrintPast"/> has left behind, because their nodes did not answer.</summary>
    public void FinishLate() =>
        _late.ForEach(one => Report(one.Reader, one.Label, one.Reader.Reading.GetAwaiter().GetResult(), isLost: one.Reader.IsLatest));

    /// <summary>Begins to read the logs of new tasks, and goes on with those that have broken off.</summary>
    public void Update(List<ProjectService> services)
    {
        foreach (var service in services)
        {
            foreach (var task in service.Tasks.Where(task => HasLog(task) && (Index == 0 || service.IndexOf(task) == Index)))
            {
                _readers.TryAdd(task.ID, new(new(context.Client, task) { Since = Since }));
                Continue(_readers[task.ID], service.LabelOf(task), isFinal: !ProjectService.IsLive(task));
            }
        }
    }

    /// <summary>Whether nothing more is to come from a task that has ended.</summary>
    public bool IsPrinted(TaskResponse task) => _readers.GetValueOrDefault(task.ID) is null or { IsFinal: true, Reading.IsCompleted: true };

    /// <summary>Prints the rest of each task that has ended.</summary>
    public void Finish(List<ProjectService> services)
    {
        var ended = services.SelectMany(service => service.Tasks).Where(task => HasLog(task) && !ProjectService.IsLive(task)).ToList();
        for (Update(services); ended.Find(task => !IsPrinted(task)) is { } task; Update(services))
        {
            _readers[task.ID].Reading.GetAwaiter().GetResult();
        }
    }

    /// <summary>False while no manager answers, for as long as an election may take.</summary>
    public bool TryRefresh(DeployedProject project)
    {
        try
        {
            project.Refresh();
            _silentSince = null;
            return true;
        }
        catch (Exception error) when (error is EngineException { Status: >= 500 } or EngineUnreachableException
            && context.Time.GetElapsedTime(_silentSince ??= context.Time.GetTimestamp()) < s_engineTimeout)
        {
            return false;
        }
    }

    private static string VersionOf(TaskResponse task) => JsonSerializer.Serialize(task.Container, EngineJson.Default.ContainerSpec);

    private static bool HasLog(TaskResponse task) =>
        TaskState.Actual(task) > TaskState.Ready && task.ContainerId.Length > 0;

    /// <summary>Reads from the newest task backwards, so that ended tasks are asked only for lines that are still needed.</summary>
    private void PrintTail(List<TaskResponse> tasks, string label, int count)
    {
        List<LogLine> last = [];
        foreach (var task in Enumerable.Reverse(tasks))
        {
            if (last.Count < count || ProjectService.IsLive(task))
            {
                List<LogLine> own = [];
                ReadPast(task, label, Math.Max(count - last.Count, 0), isLatest: task == tasks[^1], own.Add);
                last.InsertRange(0, own);
            }
        }

        last.TakeLast(count).ToList().ForEach(line => printer.Write(label, line));
    }

    /// <summary>Passes a task's lines on for as long as its node answers in time. The others are printed when they arrive.</summary>
    private void ReadPast(TaskResponse task, string label, int? tail, bool isLatest, Action<LogLine> take)
    {
        var log = new TaskLog(context.Client, task) { Since = Since };
        var reader = new Reader(log) { IsFinal = !ProjectService.IsLive(task), IsLatest = isLatest };
        _readers[task.ID] = reader;

        // At least one line is read, because it tells where following goes on.
        var lines = reader.Log.Read(follows: false, tail is { } count ? $"{Math.Max(count, 1)}" : "all");
        var queue = new BlockingCollection<LogLine>(boundedCapacity: 64);
        var reading = OwnThread.RunAsync(() =>
        {
            try
            {
                return TryRead(lines, queue.Add);
            }
            finally
            {
                queue.CompleteAdding();
            }
        });
        var node = task.NodeId;
        var timeout = _lateNodes.Contains(node) ? TimeSpan.Zero : Latency + (_lateNodes.Count == 0 ? s_firstWait : s_laterWait);
        while (queue.TryTake(out var line, timeout))
        {
            take(line);
        }

        if (queue.IsCompleted)
        {
            Report(reader, label, Drain(), isLost: isLatest);
            return;
        }

        if (_lateNodes.Add(node))
        {
            var name = PrintableWriter.Cell(new Names(context.Client, resolve: true).Node(node));
            context.Error.WriteLine($"warning: node {name} has not answered yet, so lines of {label} may come late");
        }

        reader.Reading = OwnThread.RunAsync(Drain);
        _late.Add((reader, label));

        string? Drain()
        {
            using (queue)
            {
                foreach (var line in queue.GetConsumingEnumerable().Where(_ => tail != 0))
                {
                    printer.Write(label, line);
                }

                return reading.GetAwaiter().GetResult();
            }
        }
    }

    private void Continue(Reader reader, string label, bool isFinal)
    {
        if (!reader.Reading.IsCompleted)
        {
            return;
        }

        Report(reader, label, reader.Reading.GetAwaiter().GetResult(), isLost: reader is { IsFinal: true, IsLatest: true });
        if (reader.IsFinal || (!isFinal && reader.StartedAt is { } at && context.Time.GetElapsedTime(at) < s_readPause))
        {
            return;
        }

        reader.IsFinal = isFinal;
        reader.StartedAt = context.Time.GetTimestamp();
        reader.Reading = OwnThread.RunAsync(() => TryRead(reader.Log.Read(follows: !isFinal), line => printer.Write(label, line)));
    }

    /// <summary>Returns why the log could not be read; null if it could. A closed output is not the log's failure.</summary>
    private string? TryRead(IEnumerable<LogLine> lines, Action<LogLine> print)
    {
        try
        {
            foreach (var line in lines.Where(line => Until == decimal.MaxValue || line.Seconds <= Until))
            {
                print(line);
            }

            return null;
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException or CliException
            or (IOException and not OutputException))
        {
            return error.Message;
        }
    }

    private void Report(Reader reader, string label, string? failure, bool isLost)
    {
        IsIncomplete |= isLost && failure is not null;
        if (failure is not null && !reader.HasFailed)
        {
            reader.HasFailed = true;
            context.Error.WriteLine($"warning: the log of {label} is incomplete: {failure}");
        }
    }

    private sealed class Reader(TaskLog log)
    {
        public TaskLog Log => log;

        /// <summary>The latest read, with its failure.</summary>
        public Task<string?> Reading { get; set; } = Task.FromResult<string?>(null);

        public long? StartedAt { get; set; }

        /// <summary>Whether that read began after the task's end.</summary>
        public bool IsFinal { get; set; }

        /// <summary>False for a task that had a successor before the command began. Its node may be long gone.</summary>
        public bool IsLatest { get; init; } = true;

        public bool HasFailed { get; set; }
    }
}
