using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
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

    private readonly Dictionary<string, Reader> _readers = [];
    private long? _silentSince;

    /// <summary>The replica to show; 0 for all.</summary>
    public long Index { get; init; }

    /// <summary>As the API takes it; empty for no limit.</summary>
    public string Since { get; init; } = "";

    /// <summary>In seconds since 1970.</summary>
    public decimal Until { get; init; } = decimal.MaxValue;

    /// <summary>Whether a log could not be read.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Leaves out what these tasks have written so far.</summary>
    public void SkipPast(IEnumerable<Json> tasks)
    {
        var now = LogStream.Timestamp("0s", context.Time);
        foreach (var task in tasks)
        {
            _readers[task.Text("ID")] = new(new(context.Client, task) { Since = now }) { IsFinal = !ProjectService.IsLive(task) };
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
            var tasks = started.FindAll(task => task.At("Spec", "ContainerSpec").Raw() == started[^1].At("Spec", "ContainerSpec").Raw());
            var label = service.LabelOf(slot[0]);
            List<LogLine> last = [];
            foreach (var task in tasks)
            {
                var reader = new Reader(new(context.Client, task) { Since = Since }) { IsFinal = !ProjectService.IsLive(task) };
                _readers[task.Text("ID")] = reader;

                // At least one line is read, because it tells where following goes on.
                var lines = reader.Log.Read(follows: false, tail is { } count ? $"{Math.Max(count, 1)}" : "all");
                var failure = TryRead(lines, tail is null ? line => printer.Write(label, line) : last.Add);
                Report(reader, label, failure, isLost: task == tasks[^1]);
            }

            last.TakeLast(tail ?? 0).ToList().ForEach(line => printer.Write(label, line));
        }
    }

    /// <summary>Begins to read the logs of new tasks, and goes on with those that have broken off.</summary>
    public void Update(List<ProjectService> services)
    {
        foreach (var service in services)
        {
            foreach (var task in service.Tasks.Where(task => HasLog(task) && (Index == 0 || service.IndexOf(task) == Index)))
            {
                _readers.TryAdd(task.Text("ID"), new(new(context.Client, task) { Since = Since }));
                Continue(_readers[task.Text("ID")], service.LabelOf(task), isFinal: !ProjectService.IsLive(task));
            }
        }
    }

    /// <summary>Whether nothing more is to come from a task that has ended.</summary>
    public bool IsPrinted(Json task) => _readers.GetValueOrDefault(task.Text("ID")) is null or { IsFinal: true, Reading.IsCompleted: true };

    /// <summary>Prints the rest of each task that has ended.</summary>
    public void Finish(List<ProjectService> services)
    {
        var ended = services.SelectMany(service => service.Tasks).Where(task => HasLog(task) && !ProjectService.IsLive(task)).ToList();
        for (Update(services); ended.Find(task => !IsPrinted(task)) is { } task; Update(services))
        {
            _readers[task.Text("ID")].Reading.GetAwaiter().GetResult();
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

    private static bool HasLog(Json task) =>
        TaskState.Actual(task) > TaskState.Ready && task.Text("Status", "ContainerStatus", "ContainerID").Length > 0;

    private void Continue(Reader reader, string label, bool isFinal)
    {
        if (!reader.Reading.IsCompleted)
        {
            return;
        }

        Report(reader, label, reader.Reading.GetAwaiter().GetResult(), isLost: reader.IsFinal);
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

        public bool HasFailed { get; set; }
    }
}
