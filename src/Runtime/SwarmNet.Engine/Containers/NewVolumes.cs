using SwarmNet.Engine.Volumes;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Tells whether a container is about to start on storage that it may have to initialize. A database does that with a temporary server,
/// which would pass an early health probe. In doubt, storage counts as new.
/// </summary>
internal sealed class NewVolumes(VolumeStore store, ContainerTable containers)
{
    private const int MaxEntries = 256;
    private const string ServiceLabel = "com.docker.swarm.service.id";

    // A placeholder such as .gitkeep is no data.
    private static readonly EnumerationOptions s_visible =
        new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint };

    /// <param name="container">It has not been started yet.</param>
    /// <param name="imageVolumes">The paths of its image's <c>VOLUME</c>s.</param>
    public bool AreMountedBy(Container container, IEnumerable<string> imageVolumes)
    {
        try
        {
            return container.File.MountPoints.Where(mount => !mount.IsReadOnly).Any(mount => mount.Type == "tmpfs"
                ? imageVolumes.Any(path => path.TrimEnd('/') == mount.Destination)
                : IsNew(container, mount));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    private bool IsNew(Container container, MountPoint mount)
    {
        var volume = mount is { Volume.Length: > 0, Driver: null } ? store.Find(mount.Volume) : null;
        if (volume?.Created >= container.File.Created)
        {
            // Whatever it holds has come from the image.
            return true;
        }

        var asked = container.File.Config.Spec.Mounts.FirstOrDefault(one => one.Target.TrimEnd('/') == mount.Destination);
        var folder = new DirectoryInfo(Path.Join(mount.Source, asked?.VolumeOptions?.Subpath));
        if (File.Exists(folder.FullName) || folder.EnumerateFileSystemInfos("*", s_visible).Take(MaxEntries).OfType<FileInfo>().Any())
        {
            return false;
        }

        // A folder for uploads may stay empty for good. The task before this one has then been healthy on it as it is.
        return !containers.All.Any(earlier => earlier.Health is { Healthy.IsCompleted: true } && earlier.File.MountPoints.Contains(mount)
            && ServiceOf(earlier) == ServiceOf(container) && earlier.File.StartedAt >= folder.LastWriteTimeUtc);
    }

    private static string? ServiceOf(Container container) => container.File.Config.Spec.Labels.GetValueOrDefault(ServiceLabel);
}
