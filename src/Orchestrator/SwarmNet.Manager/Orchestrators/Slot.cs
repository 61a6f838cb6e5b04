using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// The tasks that stand in for each other: those of one slot (replicated), or of one node (global). Oldest first.
/// </summary>
internal sealed class Slot
{
    public Slot(ulong number, string nodeId, IEnumerable<SwarmTask> tasks)
    {
        Number = number;
        NodeId = nodeId;
        Tasks = [.. tasks];
        if (Tasks.Count > 1)
        {
            Tasks.Sort(ByAge);
        }
    }

    /// <summary>Slot number; 0 for global services.</summary>
    public ulong Number { get; }

    /// <summary>Node of a global service's task, else empty.</summary>
    public string NodeId { get; }

    public List<SwarmTask> Tasks { get; }

    /// <summary>A task that ended got its replacement in this very look: it is not in <see cref="Tasks"/> yet.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>The task that runs until its successor does: the slot is the <see cref="SlotMover"/>'s in this look.</summary>
    public SwarmTask? Leaving { get; set; }

    public SwarmTask Newest => Tasks[^1];

    /// <summary>Tasks that are wanted to run, or to wait ready.</summary>
    public IEnumerable<SwarmTask> Live => Tasks.Where(task => task.IsRunnable());

    public static Slot Of(SlotKey key, IEnumerable<SwarmTask> tasks) => new(key.Slot, key.NodeId, tasks);

    /// <summary>How many tasks the slot has had with this one; 0 for one of an earlier version of this program.</summary>
    public static ulong Generation(SwarmTask task) => task.Lineage?.Generation ?? 0;

    // Clocks of leaders differ; the generation counts.
    private static int ByAge(SwarmTask a, SwarmTask b)
    {
        var order = Generation(a).CompareTo(Generation(b));
        order = order != 0 ? order : a.CreatedAt().CompareTo(b.CreatedAt());
        return order != 0 ? order : string.CompareOrdinal(a.Id, b.Id);
    }
}
