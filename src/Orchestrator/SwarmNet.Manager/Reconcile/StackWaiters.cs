using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Reconcile;

/// <summary>The services that wait for something else in their stack. Each is woken once, and is added again if it waits on.</summary>
internal sealed class StackWaiters
{
    private readonly SortedDictionary<string, SortedSet<string>> _byStack = new(StringComparer.Ordinal);

    public void Add(Service service)
    {
        var stack = StackOf(service.Spec.Annotations);
        _byStack.TryAdd(stack, new(StringComparer.Ordinal));
        _byStack[stack].Add(service.Id);
    }

    /// <summary>Marks those in the stack of the service that has these annotations.</summary>
    public void Wake(Annotations? service, WorkQueue<string> queue, DateTimeOffset now)
    {
        if (_byStack.Count > 0 && _byStack.Remove(StackOf(service), out var ids))
        {
            Mark(ids, queue, now);
        }
    }

    public void WakeAll(WorkQueue<string> queue, DateTimeOffset now)
    {
        Mark(_byStack.Values.SelectMany(ids => ids), queue, now);
        Clear();
    }

    public void Clear() => _byStack.Clear();

    private static string StackOf(Annotations? service) => service?.Labels.GetValueOrDefault(StoreView.StackLabel) ?? "";

    private static void Mark(IEnumerable<string> ids, WorkQueue<string> queue, DateTimeOffset now)
    {
        foreach (var id in ids)
        {
            queue.Mark(id, now);
        }
    }
}
