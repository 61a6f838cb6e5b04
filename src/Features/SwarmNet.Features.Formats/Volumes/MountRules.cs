using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;

namespace SwarmNet.Features.Volumes;

/// <summary>Who has asked for a writable mount.</summary>
internal enum MountOrigin
{
    /// <summary>The user, by a volume's name.</summary>
    Named,

    /// <summary>The user, by an anonymous volume or by a path that is relative to a project.</summary>
    Unnamed,

    /// <summary>The image, by a <c>VOLUME</c>.</summary>
    Image,

    /// <summary>SwarmNet, to keep services on one node.</summary>
    Anchor,
}

/// <summary>What a writable mount is, and why.</summary>
internal enum MountRole
{
    /// <summary>Data, because the user has asked for the mount.</summary>
    Declared,

    /// <summary>Data, because a task has written to an image's <c>VOLUME</c>.</summary>
    Written,

    /// <summary>Data, because an image's <c>VOLUME</c> has a database.</summary>
    Database,

    /// <summary>Data beside copies of the image's files, which would hide those of another image.</summary>
    Mixed,

    /// <summary>No data, because an image's <c>VOLUME</c> has only copies of the image's files.</summary>
    Copies,

    /// <summary>No data, because no task has changed it.</summary>
    Unchanged,

    /// <summary>No data, because an image's <c>VOLUME</c> is at a path for temporary files, caches or logs.</summary>
    Scratch,
}

/// <summary>The one rule for whether a mount is data. The leader, the nodes, plans and <c>why</c> all use its answer. Pure.</summary>
internal static class MountRules
{
    /// <summary>A label of a mount's volume. <c>swarm up</c> sets it on an anonymous volume that its name would make scratch.</summary>
    public const string DeclaredLabel = "swarmnet.declared";

    private static readonly string[] s_scratchPaths = ["/tmp", "/var/tmp", "/run", "/var/run", "/var/cache", "/var/log"];

    extension(MountRole role)
    {
        public bool IsData => role is MountRole.Declared or MountRole.Written or MountRole.Database or MountRole.Mixed;
    }

    /// <param name="origin">Who has asked for the mount.</param>
    /// <param name="target">Its path in the container.</param>
    /// <param name="contents">What its node has found in it.</param>
    /// <param name="hasCopies">Whether copies of the image's files are among that.</param>
    public static MountRole Classify(MountOrigin origin, string target, VolumeContents contents, bool hasCopies = false) =>
        (origin, contents) switch
        {
            (MountOrigin.Named, _) => MountRole.Declared,
            (MountOrigin.Image, _) when IsScratchPath(target) => MountRole.Scratch,
            (MountOrigin.Anchor, _) or (_, VolumeContents.Unchanged) => MountRole.Unchanged,
            (MountOrigin.Unnamed, _) => MountRole.Declared,
            (_, VolumeContents.Copies) => MountRole.Copies,
            _ when hasCopies => MountRole.Mixed,
            (_, VolumeContents.Database) => MountRole.Database,
            _ => MountRole.Written,
        };

    /// <summary>The role of a slot's anonymous volume. A mount at its path declares it, even if the image has made it.</summary>
    public static MountRole Classify(ContainerSpec? spec, SlotVolume volume) =>
        Classify(OriginOf(spec, volume), volume.Path, volume.Contents, volume.CopiedImageId.Length > 0);

    public static MountOrigin OriginOf(ContainerSpec? spec, SlotVolume volume) => volume.IsOfImage
        && spec?.Mounts.Any(mount => SlotVolumeRules.IsAnonymous(mount) && mount.Target.TrimEnd('/') == volume.Path) != true
            ? MountOrigin.Image
            : MountOrigin.Unnamed;

    /// <summary>The origin of a volume that a service mounts by name. <c>swarm up</c> spells it in the names that it makes.</summary>
    public static MountOrigin OriginOf(Annotations? service, Mount mount)
    {
        if (AnchorNames.Matches(mount.Source))
        {
            return MountOrigin.Anchor;
        }

        if (service?.Labels.GetValueOrDefault(ReplicaNames.StackLabel) is not { } stack
            || !mount.Source.StartsWith(ProjectVolumeNames.PrefixOf(stack), StringComparison.Ordinal))
        {
            return MountOrigin.Named;
        }

        // A path of the project, and a volume that other services take with volumes_from, have no replica's number.
        var isOfReplica = mount.Source.EndsWith(ProjectVolumeNames.Slot, StringComparison.Ordinal);
        return isOfReplica && mount.VolumeOptions?.Labels.ContainsKey(DeclaredLabel) != true ? MountOrigin.Image : MountOrigin.Unnamed;
    }

    public static bool IsScratchPath(string target) =>
        UnixPath.Clean(target) is var path && Array.Exists(s_scratchPaths, scratch => FileManifests.IsWithin(path, scratch));
}
