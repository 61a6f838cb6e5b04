using SwarmNet.Engine.Volumes;

namespace SwarmNet.Features.Projects;

/// <summary>Creating a container makes a missing volume or subpath, and fills an empty one from the image.</summary>
internal static class FilledVolumes
{
    /// <summary>Whether each named volume of the task has content where the task mounts it.</summary>
    public static bool AreAllOf(SwarmTask task, VolumeStore volumes) => task.Spec.Container.Mounts
        .Where(mount => mount is { Type: Mount.Types.MountType.Volume, Source.Length: > 0 })
        .All(mount => HasContent(volumes.Find(NameOf(mount, task)), mount.VolumeOptions?.Subpath));

    private static string NameOf(Mount mount, SwarmTask task) =>
        mount.Source.Replace("{{.Task.Slot}}", $"{task.Slot}", StringComparison.Ordinal);

    /// <summary>False also where that is not known, as for a volume on a file server, which might not answer.</summary>
    private static bool HasContent(VolumeRecord? volume, string? subpath)
    {
        if (volume is not { Options.Count: 0 })
        {
            return false;
        }

        try
        {
            var path = Path.Join(volume.Path, subpath);
            return File.Exists(path) || Directory.EnumerateFileSystemEntries(path).Any();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
