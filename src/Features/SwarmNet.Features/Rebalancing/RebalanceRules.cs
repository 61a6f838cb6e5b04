using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Rebalancing;

/// <summary>Which services are rebalanced, and when.</summary>
internal static class RebalanceRules
{
    /// <summary>Of a service or of the swarm: <c>on-join</c> or <c>off</c>.</summary>
    public const string Mode = "swarmnet.rebalance";

    /// <summary>Of a service: each other value asks for one rebalancing.</summary>
    public const string Request = "swarmnet.rebalance-now";

    private const string OnJoin = "on-join";
    private const int MaxRequest = 100;

    /// <exception cref="FormatException">A label has a wrong value, or could have no effect.</exception>
    public static void Check(ServiceSpec spec)
    {
        var request = RequestOf(spec);
        if (request.Length > MaxRequest)
        {
            throw LabelValue.Wrong(Request, request[..20] + "...", $"a text of at most {MaxRequest} characters");
        }

        if ((request.Length > 0 ? Request : SaysOnJoin(spec.Annotations) ? Mode : null) is { } label && Immovable(spec) is { } reason)
        {
            throw new FormatException($"the label {label} is for services whose tasks can be moved, but {reason}");
        }
    }

    public static string RequestOf(ServiceSpec spec) => spec.Annotations?.Labels.GetValueOrDefault(Request) ?? string.Empty;

    public static bool SaysOnJoin(Annotations? annotations) => annotations?.Labels.GetValueOrDefault(Mode) == OnJoin;

    /// <summary>The service's label, else the swarm's.</summary>
    public static bool FollowsNodes(StoreView view, Service service) => service.Spec.Annotations.Labels.ContainsKey(Mode)
        ? SaysOnJoin(service.Spec.Annotations)
        : SaysOnJoin(view.Cluster?.Spec?.Annotations) && Obstacle(view, service, isNamed: false) is null;

    /// <summary>Why none of its tasks is moved; null when they may be.</summary>
    public static string? Obstacle(StoreView view, Service service, bool isNamed) => Immovable(service.Spec)
        ?? (service.JobStatus is not null ? "it runs as a job"
        : service.IsStopped() ? "it is stopped"
        : Sites.SocketProxy.Of(view, service).Count > 0 ? "its proxy finds it only on one node"
        : IdentityRules.FixedAddressesOf(service).Count > 0 && !Follows(view, service)
            ? "it has a fixed address, and rebalancing starts the new task first"
        : StrategyLabel.Of(view, service.Id) == Strategy.Random ? "its strategy is random, for which any node is as good as another"
        : ObstacleOfData(view, service, isNamed));

    /// <summary>Why its tasks do not move to even out the nodes, besides an <see cref="Obstacle"/>; null if they may.</summary>
    public static string? ObstacleToEvening(StoreView view, Service service, bool isNamed)
    {
        if (StrategyLabel.Of(view, service.Id) != Strategy.Spread)
        {
            return "its strategy is not spread";
        }

        var data = isNamed ? null : LocalData(service.Spec) ?? ImageData(view, service);
        return data is null ? null : $"{data} is on its node; name the service to move its tasks all the same";
    }

    /// <summary>A VOLUME of its image, which only the nodes know of; null if there is none.</summary>
    public static string? ImageData(StoreView view, Service service) => view.Nodes.All.SelectMany(node => node.AnonymousVolumes)
        .FirstOrDefault(volume => volume.ServiceId == service.Id) is { } found ? $"the data in {found.Path}" : null;

    /// <summary>Whether a task stops first, and takes its volumes along.</summary>
    public static bool Follows(StoreView view, Service service) =>
        VolumePolicy.Of(view, service.Spec).Follows && KeepsVolumes(view, service);

    /// <summary>The first mount whose content is one node's; null when there is none.</summary>
    public static string? LocalData(ServiceSpec spec) => spec.Task.Container?.Mounts.FirstOrDefault(IsLocal) is { } mount ? $"the data in {mount.Target}" : null;

    private static string? ObstacleOfData(StoreView view, Service service, bool isNamed)
    {
        var spec = service.Spec;
        if (LiveTasks(view, service).Select(task => HostPin.Of(view, task)).FirstOrDefault(pin => pin is not null) is { } pin)
        {
            return $"it writes to {pin.PathList} of {pin.NodeName}";
        }

        if (KeepsVolumes(view, service) && !VolumePolicy.Of(view, spec).Follows)
        {
            return "its volume policy keeps its tasks on their nodes";
        }

        if (Follows(view, service) && !spec.Task.Container.Mounts.Any(mount => mount.Type == Mount.Types.MountType.Bind))
        {
            // A move stops the task for a moment, which the default alone does not ask for.
            return isNamed || !VolumePolicy.Of(view, spec).IsDefault
                ? null
                : "its volumes would have to move; name the service to move its tasks all the same";
        }

        return !isNamed && LocalData(spec) is { } data
            ? $"{data} would stay behind; name the service to move its tasks all the same"
            : null;
    }

    private static bool KeepsVolumes(StoreView view, Service service) =>
        KeptVolumes.Of(view, service.Spec, VolumeUse.Of(service.Spec)).Count > 0
        || LiveTasks(view, service).Any(task => KeptVolumes.Of(view, task).Count > 0);

    private static IEnumerable<SwarmTask> LiveTasks(StoreView view, Service service) =>
        view.TasksOfService(service.Id).Where(task => task.IsRunnable() && VolumeUse.MayHaveAny(task));

    private static string? Immovable(ServiceSpec spec) => spec.Replicated is null ? "it is not a replicated service"
        : MoveLabels.IsStopFirst(spec) ? "its move order is stop-first, and rebalancing starts the new task first"
        : spec.Task.Restart?.Condition == RestartPolicy.Types.Condition.RestartOnNone ? "its restart condition is none, so no task is started again"
        : null;

    private static bool IsLocal(Mount mount) => mount.Type == Mount.Types.MountType.Bind
        || (mount.Type == Mount.Types.MountType.Volume && mount.VolumeOptions?.DriverConfig is var driver
            && driver?.Name is null or "" or "local" && (driver is null || !VolumeUse.IsRemote(driver.Options)));
}
