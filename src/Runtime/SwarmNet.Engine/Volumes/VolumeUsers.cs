using System.Collections.Concurrent;
using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Volumes;

/// <summary>
/// The containers that have a store's volumes mounted, and the exports that read them. A mount and a change of the stamp both hold the
/// volume's lock, so no container gets a copy that has ceased to be current. Thread-safe.
/// </summary>
internal sealed class VolumeUsers(VolumeStore store)
{
    private readonly ConcurrentDictionary<object, List<string>> _holders = new();
    private readonly ConcurrentDictionary<CancellationTokenSource, string> _readers = new();

    /// <summary>A container is about to start with volumes. Handlers must not block.</summary>
    public event Action? Held;

    /// <summary>Counts the volumes as mounted until <see cref="Release"/>, also after a failure.</summary>
    public void Hold(object user, List<string> names, bool isTask)
    {
        Adopt(user, names);
        foreach (var name in names)
        {
            lock (store.LockOf(name))
            {
                store.Stamps.CheckMountable(name, isTask);
                Touch(name);
                if (isTask && user is Container && _holders.Count(holder => holder.Value.Contains(name)) == 1 && !store.MayBeInUse(name))
                {
                    store.PrepareFirstMount(name);
                }
            }
        }

        if (names.Count > 0)
        {
            Held?.Invoke();
        }
    }

    /// <summary>As <see cref="Hold"/> for a container that has them already.</summary>
    public void Adopt(object user, List<string> names) => _holders[user] = names;

    public void Release(object user) => _holders.TryRemove(user, out _);

    /// <summary>The containers that run or are starting, with volumes or without.</summary>
    public IEnumerable<Container> Containers => _holders.Select(holder => holder.Key).OfType<Container>();

    public bool IsHeld(string name) => _holders.Values.Any(names => names.Contains(name));

    public List<string> NamesOf(object user) => _holders.GetValueOrDefault(user) ?? [];

    /// <summary>The containers that run or are starting with one of the volumes.</summary>
    public List<Container> ContainersOf(IEnumerable<string> names) =>
        [.. _holders.Where(holder => holder.Value.Intersect(names).Any()).Select(holder => holder.Key).OfType<Container>()];

    /// <summary>Cancels <paramref name="reader"/> when the volume is mounted or replaced, until <see cref="Unwatch"/>.</summary>
    public void Watch(string name, CancellationTokenSource reader) => _readers[reader] = name;

    public void Unwatch(string name, CancellationTokenSource reader)
    {
        lock (store.LockOf(name))
        {
            _readers.TryRemove(reader, out _);
        }
    }

    /// <summary>The volume is about to be mounted or replaced. The caller holds its lock.</summary>
    public void Touch(string name)
    {
        foreach (var (reader, _) in _readers.Where(entry => entry.Value == name))
        {
            // The reader's callbacks must not run under the volume's lock.
            _ = reader.CancelAsync();
        }
    }
}
