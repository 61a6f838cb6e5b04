using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Which slots of one version of a service a look may leave out. A slot is settled when it has one live task on a usable node, and only
/// a change of its tasks or its node, or its turn in an update, can bring work. It is derived from the store, and may be dropped.
/// </summary>
internal sealed class SettledSlots(Service service)
{
    // The order in which updates take slots.
    private static readonly Comparer<SlotKey> s_order = Comparer<SlotKey>.Create((a, b) =>
        a.Slot != b.Slot ? a.Slot.CompareTo(b.Slot) : string.CompareOrdinal(a.NodeId, b.NodeId));

    private readonly UpdateTurns _turns = new(service);

    // A slot is in at most one of these. One that is in none wants no task, and has none to stop.
    private readonly SortedSet<SlotKey> _open = new(s_order);
    private readonly SortedSet<SlotKey> _outdated = new(s_order);
    private readonly HashSet<SlotKey> _updated = [];
    private readonly HashSet<SlotKey> _current = [];

    /// <summary>The settled slots. Each is occupied.</summary>
    public int Count => InUpdate + _current.Count;

    /// <summary>The settled slots that wait for their turn in the update, or have had it without a failure.</summary>
    public int InUpdate => _outdated.Count + _updated.Count;

    public bool IsFor(Service stored) => stored.Meta.Version.Index == service.Meta.Version.Index;

    /// <summary>The slot needs the next look.</summary>
    public void Open(SlotKey key)
    {
        _ = _outdated.Remove(key) || _updated.Remove(key) || _current.Remove(key);
        _open.Add(key);
    }

    /// <summary>Takes the slots of a look, in order: the open ones, and as many outdated ones as an update could begin with.</summary>
    public List<SlotKey> Take()
    {
        var parallelism = _turns.Config.Parallelism;
        _outdated.Take(parallelism is 0 or > int.MaxValue ? int.MaxValue : (int)parallelism).ToList().ForEach(Open);
        List<SlotKey> keys = [.. _open];
        _open.Clear();
        return keys;
    }

    /// <summary>Notes an occupied slot that was looked at.</summary>
    public void Note(StoreView view, Slot slot, Revisions revisions, DateTimeOffset now) =>
        SetOf(view, slot, revisions, now).Add(new SlotKey(service.Id, slot.Number, slot.NodeId));

    private ISet<SlotKey> SetOf(StoreView view, Slot slot, Revisions revisions, DateTimeOffset now)
    {
        if (slot.Tasks.FindAll(task => task.DesiredState <= TaskState.Complete)
            is not [{ DesiredState: TaskState.Running, JobIteration: null } live] || live.IsFinished() || live.IsMoving())
        {
            return _open;
        }

        // Before a task runs, the orchestrator does not hear of its states, on which it depends whether the task is dirty.
        var (node, isRunning) = (view.Nodes.Get(live.NodeId), live.Status.State == TaskState.Running);
        if ((live.NodeId.Length > 0 && SlotRestarter.IsNodeLost(node)) || !(isRunning || DirtyCheck.HasRevision(service, live)))
        {
            return _open;
        }

        var isDirty = revisions.IsDirty(service, live, node);
        return _turns.Of(slot) is not { } turn ? (isDirty ? _outdated : _current)
            : isRunning && !isDirty && turn is { FailedTaskId.Length: 0, Task.Status.State: >= TaskState.Running }
                && turn.UpAt + (_turns.Config.Delay?.ToTimeSpan() ?? TimeSpan.Zero) <= now ? _updated
            : _open;
    }
}
