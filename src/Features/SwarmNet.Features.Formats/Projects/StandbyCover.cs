using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Projects;

/// <summary>Which services of a project its setting for standby copies protects. Pure.</summary>
internal static class StandbyCover
{
    /// <summary>The top-level key of a Compose file.</summary>
    public const string Key = "x-standby-copies";

    /// <summary>A path of a host in which the service keeps data; null if it has none.</summary>
    public static string? HostPathOf(ServiceSpec spec) => ServiceStorages.Of(spec, isJob: false).Mounts
        .FirstOrDefault(mount => mount.Kind == ServiceStorage.Types.Mount.Types.Kind.HostPath && RivalWriters.HoldsData(mount))?.Source;

    /// <summary>Whether the labels of standby copies would have their effect on the service.</summary>
    public static bool CanCover(ServiceSpec spec) => spec.Replicated is not null && VolumeUse.Of(spec).Count > 0 && Obstacle(spec) is null;

    /// <summary>Why a service's data is not protected, with the remedy; null if it is, or if the service has none.</summary>
    /// <param name="spec">The service.</param>
    /// <param name="project">All services of its project. The labels of one cover the volumes that it shares.</param>
    public static (string Text, string Remedy)? Gap(ServiceSpec spec, IEnumerable<ServiceSpec> project)
    {
        var copied = project.Where(other => KnownLabels.VolumeCopyEvery.ReadOrDefault(other.Annotations?.Labels) is not null)
            .SelectMany(VolumeUse.NamesOf).ToHashSet();
        var gap = Obstacle(spec);
        if (gap is null && VolumeUse.Of(spec).Find(use => !copied.Contains(use.Name)) is { } bare)
        {
            gap = spec.Replicated is null
                ? ($"only a job mounts volume {bare.Name}", "mount it in a replicated service too")
                : ($"it lacks the labels that copy volume {bare.Name}", "deploy it with the project's files, or add those labels");
        }

        return gap is var (cause, remedy) ? ($"is not covered by the project's {Key}, because {cause}", remedy) : null;
    }

    private static (string Cause, string Remedy)? Obstacle(ServiceSpec spec)
    {
        if (HostPathOf(spec) is { } path)
        {
            return ($"it writes to {Wording.Plain(path)} of its host", "use a volume or a relative path, or add :ro");
        }

        var uses = VolumeUse.Of(spec);
        if (uses.Count == 0)
        {
            return null;
        }

        if (spec.Global is not null || spec.GlobalJob is not null)
        {
            return ("it is global, with a volume on each node", "remove deploy.mode if that data must survive");
        }

        if (uses.Find(use => use.IsFixed) is { } pinned)
        {
            return ($"volume {pinned.Name} has driver options", "use a volume without them");
        }

        return KnownLabels.VolumePolicy.TextIn(spec.Annotations?.Labels) == "anywhere"
            ? ("its volume policy is anywhere", "remove that policy")
            : null;
    }
}
