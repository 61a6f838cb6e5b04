using System.Globalization;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>A replica of a project's service, found by the name that its container would have under Compose. Pure.</summary>
/// <param name="Service">The service.</param>
/// <param name="Number">The replica's number, from 1; null for a name that says none.</param>
internal sealed record NamedReplica(Service Service, ulong? Number)
{
    private string ServiceName => Service.Spec.Annotations.Name;

    /// <summary>The replicas with this <c>container_name</c>, this name of the form <c>shop-web-1</c>, or this one-off command.</summary>
    public static List<NamedReplica> Matches(StoreView view, string name) =>
        [.. view.Services.All.Select(service => Match(service, name)).OfType<NamedReplica>()];

    /// <exception cref="ApiException">No service owns the name, or several may be meant.</exception>
    public static NamedReplica Find(StoreView view, string name) => Candidates(view, name) switch
    {
        [var only] => only,
        [] => throw new ApiException(404, $"No such container: {name}"),
        var all => throw new ApiException(400, $"container {name} is ambiguous: it is a name of "
            + $"{Wording.List(all.Select(one => one.ServiceName))}, so use `swarm project` in the folder of the one that you mean"),
    };

    /// <summary>A start makes a new container, so a stopped one keeps only what is written into its volumes and host paths.</summary>
    /// <exception cref="ApiException">What is written to the folder would be lost.</exception>
    public static void CheckWrite(SwarmTask task, string name, string folder)
    {
        var path = Grammar.UnixPath.Clean(folder) + "/";
        var mount = task.Spec.Container.Mounts.Where(one => path.StartsWith(one.Target.TrimEnd('/') + "/", StringComparison.Ordinal))
            .MaxBy(one => one.Target.Length);
        if (!HasProcess(task) && mount is not { Source.Length: > 0 })
        {
            throw new ApiException(409, $"{name} is not running, and its next start makes a new container, which would lack these files: "
                + "copy them into a folder of one of its volumes, or start it first");
        }
    }

    /// <summary>The error for a command that would remove, pause, rename or reconfigure the container.</summary>
    public ApiException RefuseChange(string name)
    {
        var remedy = KnownLabels.OneOffOf.TextIn(Service.Spec.Annotations.Labels) is null
            ? $"use `swarm stop {name}`, `swarm project rm`, or `swarm up` with changed files"
            : $"remove this one-off command with `swarm service rm {ServiceName}`";
        return new(409, $"{name} belongs to the service {ServiceName}: {remedy}");
    }

    /// <summary>The task that runs, or else the one that ran last.</summary>
    /// <exception cref="ApiException">The replica has no container, or the name fits several replicas.</exception>
    public SwarmTask FindTask(StoreView view, string name)
    {
        var isGlobal = Service.Spec is { Global: not null } or { GlobalJob: not null };
        var slots = view.TasksOfService(Service.Id).Where(task => task.DesiredState != TaskState.Remove)
            .GroupBy(task => (task.Slot, Node: isGlobal ? task.NodeId : ""))
            .OrderBy(slot => slot.Key.Slot).ThenBy(slot => slot.Key.Node, StringComparer.Ordinal);

        // Replicas without a slot number are counted, as by project ps.
        var isCounted = isGlobal || Service.JobStatus is not null;
        var tasks = slots.Where((slot, index) => Number is null || Number == (isCounted ? (ulong)index + 1 : slot.Key.Slot))
            .Select(Latest).OfType<SwarmTask>().ToList();
        return ClusterTasks.One(tasks.FindAll(HasProcess), name) ?? tasks.MaxBy(task => task.CreatedAt())
            ?? throw new ApiException(404, $"No such container: {name}: see `swarm why {ServiceName}`");
    }

    /// <summary>The service's replica with this name; null if it has none.</summary>
    public static NamedReplica? Match(Service service, string name)
    {
        var annotations = service.Spec.Annotations;
        if (ServiceStates.ProjectOf(annotations) is not { } project)
        {
            return null;
        }

        var isOneOff = KnownLabels.OneOffOf.TextIn(annotations.Labels) is not null;
        if (name == (isOneOff ? annotations.Name : KnownLabels.ContainerName.TextIn(annotations.Labels)))
        {
            return new(service, null);
        }

        var dash = name.LastIndexOf('-');
        if (dash <= project.Length || !name.StartsWith(project + "-", StringComparison.Ordinal)
            || !ulong.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        return annotations.Name == Grammar.ProjectNames.OfService(project, name[(project.Length + 1)..dash]) ? new(service, number) : null;
    }

    private static bool HasProcess(SwarmTask task) => task.Status.State is TaskState.Starting or TaskState.Running;

    /// <summary>A task that waits for its restart delay has a container too, but no log.</summary>
    private static SwarmTask? Latest(IEnumerable<SwarmTask> slot) => slot.Where(task => ClusterTasks.ContainerOf(task).Length > 0)
        .MaxBy(task => (HasProcess(task), task.IsFinished(), task.CreatedAt()));

    private static List<NamedReplica> Candidates(StoreView view, string name) => view.Features.OfType<DaemonFeature>()
        .Aggregate(Matches(view, name), (matches, feature) => feature.ChooseReplicas(view, name, matches));
}
