using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Orchestrators;
using static SwarmNet.Protocol.Mount.Types;

namespace SwarmNet.Features.StackBackups;

/// <summary>Which mounts hold data, and where. Pure.</summary>
internal static class StackMounts
{
    // The rest of /etc may hold data, such as certificates.
    private static readonly string[] s_systemPaths = ["/dev", "/proc", "/sys", "/etc/localtime", "/etc/timezone"];

    public static IEnumerable<Mount> Of(ServiceSpec spec) => spec.Task?.Container?.Mounts ?? [];

    /// <summary>The named volumes in the nodes' own folders that a service's replicas mount.</summary>
    public static IEnumerable<VolumeUse> UsesOf(ServiceSpec spec) =>
        VolumeUse.SlotsOf(spec).SelectMany(slot => VolumeUse.Of(spec, slot)).Where(use => !use.IsFixed);

    /// <summary>Whether a host's path is a socket, a device or the like, and so holds no data.</summary>
    public static bool IsOfSystem(string source) =>
        source.EndsWith(".sock", StringComparison.Ordinal) || Array.Exists(s_systemPaths, path => FileManifests.IsWithin(source, path));

    /// <summary>Whether it has data outside the daemons' folders: on a host, a device or a server.</summary>
    public static bool IsOutside(Mount mount) => mount.Type switch
    {
        MountType.Bind => !IsOfSystem(mount.Source),
        MountType.Volume => mount.VolumeOptions?.DriverConfig is { } driver && driver.Options.GetValueOrDefault("type") != "tmpfs"
            && (driver.Name is not ("" or "local") || VolumeUse.PreventCopying(driver.Options)),
        _ => false,
    };

    /// <summary>Whether a service has a task that may write, or will get one by its schedule, a restart or after a pause.</summary>
    public static bool IsActive(StoreView view, Service service) =>
        service.Runs is not null || view.TasksOfService(service.Id).Any(task => !task.IsFinished() || AwaitsRestart(task))
        || StackPause.Of(view, service) is not null;

    /// <summary>The volumes that a service's specification or one of its unfinished tasks mounts.</summary>
    public static IEnumerable<string> VolumesOf(StoreView view, Service service) => UsesOf(service.Spec).Select(use => use.Name)
        .Union(view.TasksOfService(service.Id).Where(task => !task.IsFinished()).SelectMany(VolumeUse.NamesOf));

    /// <summary>A task that its node has rejected stays the slot's only one until its restart delay has passed.</summary>
    private static bool AwaitsRestart(SwarmTask task) => task.DesiredState <= TaskState.Complete && RestartRules.ShouldRestart(task);
}
