using SwarmNet.Features.FileSets;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Features.Projects;

/// <summary>A named volume or a host's path that a task can write. Pure.</summary>
/// <param name="Path">The host's absolute path, or the volume's name followed by the mounted subpath.</param>
internal sealed record WrittenData(string Path)
{
    public static List<WrittenData> Of(SwarmTask task) => Of(task.Spec, task);

    /// <summary>What a task would write if it had another specification.</summary>
    public static List<WrittenData> Of(TaskSpec? spec, SwarmTask task) =>
    [
        .. from mount in spec?.Container?.Mounts ?? []
           where !mount.Readonly
           let path = Expand(PathOf(mount), task).TrimEnd('/')
           where HoldsData(path)
           select new WrittenData(path),
    ];

    /// <summary>The part that both cover; null if they are apart.</summary>
    public WrittenData? Overlap(WrittenData other)
    {
        var (outer, inner) = Path.Length <= other.Path.Length ? (this, other) : (other, this);
        return FileManifests.IsWithin(inner.Path, outer.Path) ? inner : null;
    }

    public bool IsWrittenBy(ServiceSpec spec, SwarmTask task) => Of(spec.Task, task).Exists(other => Overlap(other) is not null);

    public override string ToString() => Wording.Plain(Path.StartsWith('/') ? Path : $"volume {Path.Split('/')[0]}");

    private static string PathOf(Mount mount)
    {
        if (mount.Type == Mount.Types.MountType.Bind)
        {
            return mount.Source;
        }

        if (mount.Type != Mount.Types.MountType.Volume || mount.Source.Length == 0)
        {
            return "";
        }

        // Volumes of different names may stand for one folder or device of the host.
        var device = mount.VolumeOptions?.DriverConfig?.Options.GetValueOrDefault("device");
        return $"{(device is ['/', ..] ? device.TrimEnd('/') : mount.Source)}/{mount.VolumeOptions?.Subpath}";
    }

    /// <summary>Unrelated services often mount the host's root, its kernel's files, its time zone or a socket without <c>:ro</c>.</summary>
    private static bool HoldsData(string path) => path is not ("" or "/dev" or "/proc" or "/sys" or "/etc/localtime" or "/etc/timezone")
        && !path.EndsWith(".sock", StringComparison.Ordinal);

    private static string Expand(string path, SwarmTask task)
    {
        if (!path.Contains("{{", StringComparison.Ordinal))
        {
            return path;
        }

        try
        {
            // A pending task may get any node, so all nodes count as one.
            return new TaskTemplate(new SwarmTask(task) { NodeId = "NODE" }, new() { Hostname = "NODE", Platform = new() }).Expand(path);
        }
        catch (TemplateException)
        {
            // The node rejects the task with the reason.
            return "";
        }
    }
}
