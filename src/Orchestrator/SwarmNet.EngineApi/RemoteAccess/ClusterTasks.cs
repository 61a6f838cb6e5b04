using System.Globalization;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>
/// Finds the task that a client means by a container. Names and ids of tasks are the managers' own and come first. A container's id is only what its node says:
/// one that two tasks claim leads to neither.
/// </summary>
internal static class ClusterTasks
{
    /// <summary>As lists show ids. With fewer, a worker could make up an id that begins with somebody's name, such as <c>db</c>.</summary>
    public const int MinPrefix = 12;

    /// <summary>By task id, container name, <c>SERVICE.SLOT</c>, container id, or a prefix of either id; null for none. Throws the 400 for several.</summary>
    public static SwarmTask? Find(StoreView view, string reference) => One(Matches(view, reference), reference);

    /// <summary>All that <see cref="Find"/> chooses from: tasks that have a container.</summary>
    public static List<SwarmTask> Matches(StoreView view, string reference) => [.. Named(view, reference).Where(task => ContainerOf(task).Length > 0)];

    public static SwarmTask? One(List<SwarmTask> matches, string reference) => matches.Count < 2 ? matches.FirstOrDefault()
        : throw new ApiException(400, $"container {reference} is ambiguous: name one of {string.Join(", ", matches.Select(TaskTemplate.NameOf).Order(StringComparer.Ordinal).Take(5))}");

    /// <summary>The id of a task's container; empty without one, or when its node has reported something else.</summary>
    public static string ContainerOf(SwarmTask task) => task is { Spec.Container: not null, Status.Container.ContainerId: var id } && NodeAnswer.IsId(id) ? id : "";

    /// <summary>Whether it begins the ID of a task or of a task's container.</summary>
    public static bool IsId(StoreView view, string reference) => WithId(view, reference).Count > 0;

    /// <summary>
    /// Whether no name that a project chooses may stand for it: it names a task or a slot, even one without a container. It may also
    /// look like a container's ID, because managers do not know the IDs of standalone and removed containers.
    /// </summary>
    public static bool IsReserved(StoreView view, string reference) =>
        (reference.Length >= MinPrefix && reference.All(char.IsAsciiHexDigitLower))
        || Named(view, reference).Any() || OfSlot(view, reference).Any();

    /// <summary>Whether the swarm wants it to run, and its container has been started. It need not be healthy.</summary>
    public static bool IsUp(SwarmTask task) =>
        task is { DesiredState: TaskState.Running or TaskState.Complete, Status.State: TaskState.Starting or TaskState.Running };

    private static List<SwarmTask> WithId(StoreView view, string reference) => reference.Length < MinPrefix ? []
        : [.. view.Tasks.All.Where(task => task.Id.StartsWith(reference, StringComparison.Ordinal)
            || task.Status?.Container?.ContainerId.StartsWith(reference, StringComparison.Ordinal) == true)];

    /// <summary>All tasks of <c>SERVICE.SLOT</c>.</summary>
    private static IEnumerable<SwarmTask> OfSlot(StoreView view, string reference)
    {
        var dot = reference.LastIndexOf('.');
        var slot = reference[(dot + 1)..];
        return dot < 0 || view.Services.FindByName(reference[..dot]) is not { } service ? [] : view.TasksOfService(service.Id)
            .Where(task => slot == (task.Slot == 0 ? task.NodeId : task.Slot.ToString(CultureInfo.InvariantCulture)));
    }

    private static IEnumerable<SwarmTask> Named(StoreView view, string reference)
    {
        var dot = reference.LastIndexOf('.');
        var last = reference[(dot + 1)..];
        if (view.Tasks.Get(last) is { } exact && (dot < 0 || TaskTemplate.NameOf(exact) == reference))
        {
            return [exact];
        }

        if (dot >= 0)
        {
            // During a start-first update, the name stays with the old task until the new one is healthy.
            var up = OfSlot(view, reference).Where(IsUp).ToList();
            return up.FindAll(task => task.Status.State == TaskState.Running) is { Count: > 0 } healthy ? healthy : up;
        }

        if (reference.Length < MinPrefix)
        {
            return [];
        }

        var byId = WithId(view, reference);

        // A kept host name stands where the container's short ID would.
        return byId.Count > 0 ? byId : view.Tasks.All.Where(task => task.Identity?.Hostname == reference && task.IsRunnable()
            && task.Status.State is TaskState.Starting or TaskState.Running);
    }
}
