using SwarmNet.Features.FileSets;
using SwarmNet.Grammar;

namespace SwarmNet.Features.Volumes.HostPaths;

/// <summary>Tells the bind mounts that may hold a task's data from those with which it only talks to its host. Pure.</summary>
internal static class HostPathRules
{
    /// <summary>The most paths in one report. Any other counts as data of its host.</summary>
    public const int MaxPaths = 1000;

    /// <summary>The kernel's limit for a path.</summary>
    public const int MaxLength = 4096;

    private static readonly string[] s_systemPaths = ["/dev", "/etc/localtime", "/proc", "/run", "/sys", "/tmp", "/var/run"];

    public static bool IsOfSystem(string path) => path == "/" || Array.Exists(s_systemPaths, one => FileManifests.IsWithin(path, one));

    /// <summary>The sources of the writable bind mounts of a replica or a job, except for the system's paths.</summary>
    public static List<string> WrittenBy(SwarmTask task) => task.Slot > 0 || task.JobIteration is not null
        ? [.. Writable(task.Spec?.Container).Select(mount => VolumeUse.SourceOf(mount, task, task.Slot)).Where(MayHoldData)
            .Select(path => UnixPath.Clean(path)).Distinct()]
        : [];

    /// <summary>Whether each slot of the task's service binds other paths.</summary>
    public static bool ArePerSlot(SwarmTask task) => Writable(task.Spec?.Container).Any(mount =>
        VolumeUse.SourceOf(mount, task, task.Slot) is var path && MayHoldData(path)
        && path != VolumeUse.SourceOf(mount, task, task.Slot + 1));

    public static IEnumerable<Mount> Writable(ContainerSpec? container) =>
        (container?.Mounts ?? []).Where(mount => mount is { Type: Mount.Types.MountType.Bind, Readonly: false });

    /// <summary>A Docker Engine does not say what its paths are, so a socket is also known by its name.</summary>
    public static bool MayHoldData(string path) => path is ['/', ..] and { Length: < MaxLength } && !IsOfSystem(UnixPath.Clean(path))
        && !path.EndsWith(".sock", StringComparison.Ordinal);
}
