using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Progress;

/// <summary>Docker's progress lines for the tasks of a service or job: a total, and one line per slot or node.</summary>
internal sealed class TaskLines(ProgressDisplay display)
{
    // With more tasks than this, only the total is shown.
    private const int MaxLines = 20;

    private readonly ConvergenceTracker _tracker = new();
    private readonly Dictionary<string, int> _lines = [];
    private HashSet<string>? _jobNodes;
    private DateTimeOffset? _movedAt;
    private bool _isStarted;
    private bool _isDone;

    /// <summary>Whether a task that has ended as it is meant to counts as done. Docker's CLI waits for it for ever.</summary>
    public bool CountsCompleted { get; init; }

    public bool IsJob => _tracker.IsJob;

    /// <summary>The failure of a slot that a deploy would no longer wait for; null if the last update found none.</summary>
    public string? Failure { get; private set; }

    /// <summary>Draws the lines; true when the service is as wanted. <paramref name="nodes"/> are those that are not down.</summary>
    public bool Update(EngineService service, List<TaskResponse> tasks, HashSet<string> nodes, bool rollback, DateTimeOffset now)
    {
        var isReplicated = service.Mode.Replicated is not null;
        var counted = tasks.Where(task => TaskState.IsKnown(task) && (!isReplicated || IsReachable(task)));
        var isFurther = _tracker.Observe(service, counted, now);
        (_movedAt, Failure) = (isFurther ? now : _movedAt ?? now, null);
        var slots = _tracker.Slots.Where(slot => !_tracker.IsGlobal || (_jobNodes?.Contains(slot.Key) ?? slot.Key.Length > 0)).ToList();
        if (!_isStarted && _tracker.IsGlobal && slots.Count == 0 && (!IsJob || nodes.Count > 0))
        {
            display.Show(IsJob ? "job progress" : "overall progress", IsJob ? "waiting for tasks" : "waiting for new tasks");
            return false;
        }

        // The tasks of all eligible nodes are made at once. Nodes that join later run a job too, but are not waited for.
        _jobNodes ??= _tracker.IsGlobal && IsJob ? [.. slots.Select(slot => slot.Key)] : null;
        var wanted = _tracker.IsGlobal ? _jobNodes?.Count ?? slots.Count : _tracker.Replicas;
        if (!_isStarted)
        {
            _isStarted = true;
            Total(0, 0, wanted, rollback);
            for (var line = 1; !_tracker.IsGlobal && wanted <= MaxLines && line <= wanted; line++)
            {
                display.Show($"{line}/{wanted}", " ");
            }
        }

        _isDone &= slots.TrueForAll(slot => TaskState.Actual(slot.Value.Current) == TaskState.Running || HasCompleted(slot.Value));
        int done = 0, active = 0;
        foreach (var (key, slot) in slots.Where(slot => IsJob || IsReachable(slot.Value.Current)))
        {
            _lines.TryAdd(key, _lines.Count + 1);
            var (state, line) = (TaskState.Actual(slot.Current), IsJob ? slot.Current.SlotNumber + 1 : _lines[key]);
            done += (IsJob ? state == TaskState.Complete : slot.IsRunning || HasCompleted(slot)) ? 1 : 0;
            active += state < TaskState.Complete ? 1 : 0;
            var crash = SlotCheck.JudgeCrash(slot, _movedAt.Value, now);
            Failure ??= crash?.Standing == Standing.Failed ? crash.Text : null;
            if (!_isDone && wanted <= MaxLines && (!isReplicated || line <= wanted))
            {
                // The replacement of a crashed task spends the restart delay in the state "ready", which says nothing.
                var note = state == TaskState.Ready ? crash?.Text : null;
                Show(_tracker.IsGlobal ? GoText.ShortId(key) : $"{line}/{wanted}", slot.Current, note, rollback && !IsJob);
            }
        }

        if (!_isDone)
        {
            Total(done, active, wanted, rollback);
            _isDone = done == wanted;
        }

        return done == wanted;

        bool HasCompleted(SlotTracker slot) => CountsCompleted && !IsJob && SlotCheck.HasCompleted(slot);

        bool IsReachable(TaskResponse? task) => task.NodeId is var node && (node.Length == 0 || nodes.Contains(node));
    }

    private static string Padded(int number, long most) =>
        number.ToString(CultureInfo.InvariantCulture).PadLeft(most.ToString(CultureInfo.InvariantCulture).Length, '0');

    private void Total(int done, int active, long wanted, bool rollback)
    {
        if (!IsJob)
        {
            display.Show("overall progress", $"{(rollback ? "rolling back update: " : "")}{done} out of {wanted} tasks");
            return;
        }

        display.Show("job progress", $"{Padded(done, wanted)} out of {wanted} complete", done, wanted);
        if (!_tracker.IsGlobal)
        {
            var concurrent = (long)(_tracker.Service.Mode.ReplicatedJob?.MaxConcurrent ?? 0);
            display.Show("active tasks", $"{Padded(active, concurrent)} out of {Math.Min(concurrent, wanted - done)} tasks");
        }
    }

    /// <summary>A task's error, or its state with a bar; nothing for a task that is on its way out.</summary>
    private void Show(string id, TaskResponse? task, string? crash, bool rollback)
    {
        var state = TaskState.Actual(task);
        if ((crash ?? task.Error) is { Length: > 0 } error)
        {
            display.Show(id, GoText.Ellipsis(error.Replace('\n', ' '), 75));
        }
        else if (!TaskState.IsTerminal(TaskState.Desired(task)) && !TaskState.IsTerminal(state))
        {
            var total = IsJob ? TaskState.Complete : TaskState.Running;
            display.Show(id, task.State.PadRight("preparing".Length), rollback ? total - state : state, total);
        }
    }
}
