using SwarmNet.EngineApi.Swarm;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Dependencies;

/// <summary>What it takes to start or restart one service of a project, and when that is done. Pure.</summary>
internal static class ServiceVerbs
{
    public static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    // Compose's label, with an entry SERVICE:CONDITION:true for each dependency that a service restarts with.
    private const string RestartsWith = "com.docker.compose.depends_on";

    // A task is "starting" until it is healthy, and one that cannot be started has failed by then.
    private static readonly TimeSpan s_startTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_obstacleTimeout = TimeSpan.FromSeconds(30);

    public static void Start(ServiceSpec spec) => spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name);

    public static void Restart(ServiceSpec spec)
    {
        Start(spec);
        spec.Task.ForceUpdate++;
    }

    /// <summary>The tasks that have not ended, except for those on a node that is down.</summary>
    public static List<SwarmTask> Live(StoreView view, Service service) => [.. view.TasksOfService(service.Id)
        .Where(task => !task.IsFinished() && view.Nodes.Get(task.NodeId) is { Status.State: not NodeState.Down })];

    public static bool HasEnded(StoreView view, Service service) => service.Runs is null && UnmetDependency.Ends(view, service).Count > 0;

    /// <summary>The service unless it runs, after its stopped dependencies. A dependency that has finished does not run again.</summary>
    public static List<Service> ToStart(StoreView view, Service service)
    {
        var needed = WithDependencies(view, [service])[..^1]
            .FindAll(one => one.IsStopped() && !HasEnded(view, one) && !StopMarks.IsLeftFinished(one));
        return service.IsStopped() || HasEnded(view, service) ? [.. needed, service] : needed;
    }

    /// <summary>The service and those that restart with it, each after its dependencies.</summary>
    public static List<Service> ToRestart(StoreView view, Service service)
    {
        var project = ServiceStates.ProjectOf(service.Spec.Annotations);
        var dependants = (
            from other in view.Services.All
            where ServiceStates.ProjectOf(other.Spec.Annotations) == project && !other.IsStopped() && other.JobStatus is null
            let entries = other.Spec.Annotations.Labels.GetValueOrDefault(RestartsWith, "")
            from entry in entries.Split(',', StringSplitOptions.RemoveEmptyEntries)
            let name = Grammar.ProjectNames.OfService(project!, entry.Split(':')[0])
            select (Name: name, other)).ToLookup(pair => pair.Name, pair => pair.other);
        List<Service> found = [service];
        for (var i = 0; i < found.Count; i++)
        {
            found.AddRange([.. dependants[found[i].Spec.Annotations.Name].ExceptBy(found.Select(one => one.Id), one => one.Id)]);
        }

        return [.. WithDependencies(view, found).IntersectBy(found.Select(one => one.Id), one => one.Id)];
    }

    /// <exception cref="ApiException">The service joins the network of a removed one, so its task would wait for ever.</exception>
    public static void CheckOwner(StoreView view, Service service)
    {
        if (NetworkSharing.OwnerOf(service.Spec.Task.Container) is { } owner && view.Services.FindByName(owner) is null)
        {
            throw new ApiException(
                409, $"{service.Spec.Annotations.Name} needs the network of {owner}, which does not exist: run `swarm up` in its project");
        }
    }

    /// <summary>Whether nothing is left that waiting could change.</summary>
    public static bool AreDependenciesMet(StoreView view, Service service, DateTimeOffset now) =>
        DependenciesFeature.Of(service.Spec).All(one => UnmetDependency.Of(view, one, now) is null or { IsHopeless: true });

    /// <summary>Whether a task that is not among the <paramref name="earlier"/> ones has got its process.</summary>
    /// <exception cref="ApiException">It could not be started, or has waited too long for a node or a network.</exception>
    public static bool HasStarted(StoreView view, Service service, HashSet<string> earlier, TimeSpan waited, DateTimeOffset now)
    {
        var (current, name) = (ObjectLookup.Service(view, service.Id), service.Spec.Annotations.Name);
        if (current.IsStopped())
        {
            throw new ApiException(409, $"{name} was stopped again meanwhile");
        }

        if (current.Runs is not null || current.Spec.Replicated?.Replicas == 0)
        {
            return true;
        }

        var task = view.TasksOfService(service.Id).Where(one => !earlier.Contains(one.Id) && one.Status.State != TaskState.Shutdown)
            .Where(one => one.Spec.ForceUpdate == current.Spec.Task.ForceUpdate).MinBy(one => one.CreatedAt());
        var hasExited = task?.Status is { State: TaskState.Complete } or { State: TaskState.Failed, Container.ExitCode: > 0 and < 126 };
        if (task is null || hasExited || task.Lineage?.RunningSince is not null)
        {
            return task is not null;
        }

        if (task.IsFinished() || (task.Status.Err.Length > 0 && waited > s_obstacleTimeout))
        {
            throw new ApiException(500, $"{name} has not started: {Wording.Plain(task.Status.Err)}; see `swarm why {name}`");
        }

        return task.Status.State == TaskState.Starting && now - task.StateTime() >= s_startTime;
    }

    /// <summary>The services and what they need of their project, in the order of their start.</summary>
    private static List<Service> WithDependencies(StoreView view, List<Service> services)
    {
        var project = ServiceStates.ProjectOf(services[0].Spec.Annotations);
        List<Service> ordered = [];
        HashSet<string> seen = [];
        Stack<(Service Service, bool IsExpanded)> open = new(services.Select(service => (service, false)));
        while (open.TryPop(out var next))
        {
            if (next.IsExpanded)
            {
                ordered.Add(next.Service);
            }
            else if (ServiceStates.ProjectOf(next.Service.Spec.Annotations) == project && seen.Add(next.Service.Id))
            {
                open.Push((next.Service, true));
                var needed = DependenciesFeature.Of(next.Service.Spec).Select(one => view.Services.FindByName(one.Service));
                needed.OfType<Service>().ToList().ForEach(one => open.Push((one, false)));
            }
        }

        return ordered;
    }
}
