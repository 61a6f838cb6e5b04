using SwarmNet.Manager.Reconcile;

namespace SwarmNet.Manager.Scheduler;

/// <summary>
/// The tasks without a place, in groups that ask for the same: those of one service revision, of one node for tasks that are bound to it. A group is either
/// to be placed, or refused by every node until one of them changes.
/// </summary>
internal sealed class WaitingTasks
{
    private readonly Dictionary<Key, Group> _groups = [];
    private readonly Dictionary<string, (Group Group, ulong Slot)> _places = new(StringComparer.Ordinal);
    private readonly SortedSet<Group> _pending = new(Comparer<Group>.Create((a, b) => a.Key.CompareTo(b.Key)));

    /// <summary>The next group to place; null when none is.</summary>
    public Group? Next => _pending.Min;

    /// <summary>The groups that no node takes.</summary>
    public IEnumerable<Group> Refused => _groups.Values.Where(group => group.Filters is not null);

    /// <summary>Whether there is any such group.</summary>
    public bool HasRefused => _groups.Count > _pending.Count;

    public void Clear()
    {
        _groups.Clear();
        _places.Clear();
        _pending.Clear();
    }

    /// <summary>Adds a task, or its newer version. True when it is new here.</summary>
    public bool Add(SwarmTask task)
    {
        if (_places.TryGetValue(task.Id, out var place))
        {
            place.Group.Tasks[(task.Slot, task.Id)] = task;
            return false;
        }

        var key = new Key(task.NodeId, task.ServiceId, task.SpecVersion.Index(), task.ServiceId.Length == 0 ? task.Id : string.Empty);
        if (!_groups.TryGetValue(key, out var group))
        {
            _groups[key] = group = new Group(key);
        }

        group.Tasks[(task.Slot, task.Id)] = task;
        _places[task.Id] = (group, task.Slot);
        Retry(group);
        return true;
    }

    public void Remove(string taskId)
    {
        if (!_places.Remove(taskId, out var place))
        {
            return;
        }

        var group = place.Group;
        group.Tasks.Remove((place.Slot, taskId));
        if (group.Tasks.Count == 0)
        {
            _groups.Remove(group.Key);
            _pending.Remove(group);
        }
    }

    /// <summary>The group is to be placed (again).</summary>
    public void Retry(Group group)
    {
        group.Filters = null;
        _pending.Add(group);
    }

    /// <summary>Every node has refused the group.</summary>
    public void Refuse(Group group, FilterRun filters)
    {
        group.Filters = filters;
        _pending.Remove(group);
    }

    /// <summary>What the tasks of a group have in common.</summary>
    internal readonly record struct Key(string NodeId, string ServiceId, ulong SpecVersion, string OneOffId) : IComparable<Key>
    {
        // Tasks that are bound to a node come first: nobody else may take their place.
        public int CompareTo(Key other)
        {
            var order = (NodeId.Length == 0).CompareTo(other.NodeId.Length == 0);
            order = order != 0 ? order : string.CompareOrdinal(ServiceId, other.ServiceId);
            order = order != 0 ? order : SpecVersion.CompareTo(other.SpecVersion);
            order = order != 0 ? order : string.CompareOrdinal(NodeId, other.NodeId);
            return order != 0 ? order : string.CompareOrdinal(OneOffId, other.OneOffId);
        }
    }

    internal sealed class Group(Key key)
    {
        public Key Key { get; } = key;

        /// <summary>By slot, then id.</summary>
        public SortedDictionary<(ulong Slot, string Id), SwarmTask> Tasks { get; } = new(Comparer<(ulong Slot, string Id)>.Create((a, b) =>
            a.Slot != b.Slot ? a.Slot.CompareTo(b.Slot) : string.CompareOrdinal(a.Id, b.Id)));

        /// <summary>Why each node refuses; null while the group is to be placed.</summary>
        public FilterRun? Filters { get; set; }
    }
}
