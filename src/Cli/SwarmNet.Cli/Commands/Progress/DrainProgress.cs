using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>
/// Waits until the tasks of a drained node have stopped, and their replacements run or say why not. Progress goes to standard error: Docker's output is the node's name alone.
/// </summary>
internal sealed class DrainProgress
{
    private const int ServicesPerRequest = 100;
    private const int PauseMsPerTask = 50;
    private const int LongestPauseMs = 5000;

    private readonly CliContext _context;
    private readonly string _node;
    private readonly Names _names;
    private readonly Dictionary<string, DrainedTask> _tasks = new(StringComparer.Ordinal);

    /// <summary>Made before the drain: a task that stops quickly may be gone at the first look.</summary>
    public DrainProgress(CliContext context, string node)
    {
        (_context, _node, _names) = (context, node, new Names(context.Client, resolve: true));
        Note(Tasks("node", node));
    }

    /// <summary>False if the user interrupts the wait.</summary>
    public bool Wait()
    {
        _context.Flush();
        var isOver = Convergence.Wait(_context, Step, waitedMs => PauseMs(waitedMs, _tasks.Count));
        if (!isOver)
        {
            _context.Error.WriteLine($"Operation continuing in background.\nUse `{_context.ProgramName} node ps {_node}` to check progress.");
        }

        return isOver;
    }

    /// <summary>A long drain of many tasks is checked less often, because the leader describes each of them for each check.</summary>
    private static long PauseMs(long waitedMs, int tasks) =>
        Math.Clamp(Math.Min(waitedMs / 5, tasks * PauseMsPerTask), Convergence.IntervalMs, LongestPauseMs);

    /// <summary>True when there is nothing more to wait for.</summary>
    private bool Step()
    {
        Note(Tasks("node", _node));
        var open = _tasks.Values.Where(task => !task.IsOver).ToList();
        if (open.Count == 0)
        {
            return true;
        }

        var node = _context.Client.Get<EngineNode>($"/nodes/{Query.Escape(_node)}");
        if (node.Availability != "drain")
        {
            throw new CliException($"the drain has not ended: the availability of {_node} was changed to {node.Availability}");
        }

        var slots = open.Select(task => task.ServiceId).Distinct().Chunk(ServicesPerRequest).SelectMany(ids => Tasks("service", ids))
            .ToLookup(task => (task.ServiceId, task.SlotNumber));
        // A replica has two tasks on the node while an update has prepared its successor.
        var lines = open.Where(task => task.Look([.. slots[(task.ServiceId, task.Slot)]], node.State == "down", _names))
            .Select(task => $"{_names.Service(task.ServiceId)}.{(task.Slot > 0 ? $"{task.Slot}" : _node)}: {task.Text}");
        foreach (var line in lines.Distinct())
        {
            _context.Error.WriteLine(line);
        }

        var left = _tasks.Where(one => !one.Value.IsOver).ToList();
        if (left.Select(one => one.Value.Refusal).FirstOrDefault(text => text is not null) is { } refusal)
        {
            throw new CliException($"a task keeps running on {_node}, because its successor cannot be prepared on {refusal}\n"
                + "Push its image, load it there, or deploy it again. The drain goes on, and keeps trying.");
        }

        if (left.Count > 0 && left.TrueForAll(one => one.Value.MayWaitForVolumes))
        {
            Features.Volumes.ClusterVolumeCommands.ThrowIfRefused(_context, _node, left.Select(one => one.Key));
        }

        return left.Count == 0;
    }

    private void Note(List<TaskResponse> tasks)
    {
        foreach (var task in tasks.Where(task => task.ServiceId.Length > 0 && !TaskState.IsTerminal(TaskState.Actual(task))))
        {
            _tasks.TryAdd(task.ID, new DrainedTask(task, tasks.Max(any => any.VersionIndex)));
        }
    }

    /// <summary>None of a node or service that is not there.</summary>
    private List<TaskResponse> Tasks(string filter, params string[] values)
    {
        try
        {
            var filters = values.Aggregate(new Filters(), (all, value) => all.Add(filter, value));
            return _context.Client.GetAll<TaskResponse>(filters.AppendTo("/tasks"));
        }
        catch (EngineException error) when (error.Status == 404)
        {
            return values.Length > 1 ? [.. values.SelectMany(value => Tasks(filter, value))] : [];
        }
    }
}
