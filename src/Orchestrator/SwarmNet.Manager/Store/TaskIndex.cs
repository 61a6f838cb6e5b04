using System.Collections;
using System.Collections.Immutable;

namespace SwarmNet.Manager.Store;

/// <summary>
/// The ids of tasks grouped by a key, in order. Immutable. It holds ids and not tasks, so that a new status of a task, by far the most frequent write, leaves it alone.
/// </summary>
internal sealed class TaskIndex<TKey>
    where TKey : notnull
{
    public static readonly TaskIndex<TKey> Empty = new(ImmutableDictionary<TKey, ImmutableSortedSet<string>>.Empty);

    private static readonly ImmutableSortedSet<string> EmptyGroup = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private readonly ImmutableDictionary<TKey, ImmutableSortedSet<string>> _groups;

    private TaskIndex(ImmutableDictionary<TKey, ImmutableSortedSet<string>> groups) => _groups = groups;

    /// <summary>The keys that have tasks, in no order.</summary>
    public IEnumerable<TKey> Keys => _groups.Keys;

    /// <summary>The tasks of one group, taken from <paramref name="tasks"/>.</summary>
    public IReadOnlyCollection<SwarmTask> In(StoreTable<SwarmTask> tasks, TKey key) => new Group(tasks, _groups.GetValueOrDefault(key, EmptyGroup));

    public TaskIndex<TKey> Add(TKey key, string taskId) => new(_groups.SetItem(key, _groups.GetValueOrDefault(key, EmptyGroup).Add(taskId)));

    public TaskIndex<TKey> Remove(TKey key, string taskId)
    {
        var group = _groups.GetValueOrDefault(key, EmptyGroup).Remove(taskId);
        return new TaskIndex<TKey>(group.IsEmpty ? _groups.Remove(key) : _groups.SetItem(key, group));
    }

    /// <summary>The index after a change of one task.</summary>
    public TaskIndex<TKey> Move(string taskId, TKey before, TKey after) =>
        EqualityComparer<TKey>.Default.Equals(before, after) ? this : Remove(before, taskId).Add(after, taskId);

    private sealed class Group(StoreTable<SwarmTask> tasks, ImmutableSortedSet<string> ids) : IReadOnlyCollection<SwarmTask>
    {
        public int Count => ids.Count;

        public IEnumerator<SwarmTask> GetEnumerator()
        {
            foreach (var id in ids)
            {
                yield return tasks.Get(id)!;
            }
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
