using SwarmNet.Engine.Images;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>Checks before a start or a copy that the sources of a container's mounts are still there.</summary>
internal static class MountSources
{
    /// <summary>Creates the missing folders of <c>-v</c> again, as Docker does at each start. The container does not run.</summary>
    /// <exception cref="ContainerException">Another source is missing. Nothing was created.</exception>
    public static void Restore(Container container, LayerView image, bool isForPolicy)
    {
        RefuseFormerStateFolder(container);
        var missing = container.File.MountPoints
            .Where(point => point is { Driver: null, Source.Length: > 0 } && !StoredPath.Exists(point.Source)).ToList();
        foreach (var point in missing)
        {
            var asked = container.File.Config.Spec.Mounts.FirstOrDefault(mount => mount.Target == point.Destination);
            if (asked?.BindOptions?.CreateMountpoint != true || IsFile(container, image, point.Destination))
            {
                throw Missing(point, "restore it, or create the container again");
            }

            // Its disk may not be mounted yet, and a database must not start on an empty folder unasked.
            if (isForPolicy && !IsEmptiedAtBoot(point.Source))
            {
                throw Missing(point, "restore it, or start the container yourself to get an empty folder");
            }
        }

        missing.ForEach(point => Directory.CreateDirectory(point.Source));
    }

    /// <summary>A container keeps the paths that it was created with. In a copy of the state folder, they lead to the original.</summary>
    private static void RefuseFormerStateFolder(Container container)
    {
        var state = Path.GetFullPath(Path.Combine(container.Folder, "..", ".."));
        foreach (var point in container.File.MountPoints.Where(point => point is { Driver: null, Volume.Length: > 0 }))
        {
            var inState = $"/volumes/{point.Volume}/_data";
            if (point.Source.EndsWith(inState, StringComparison.Ordinal) && FolderIdentity.Differs(point.Source, state + inState))
            {
                throw new ContainerException(
                    $"the container would use volume {point.Volume} in the former data-root {point.Source[..^inState.Length]}: "
                        + $"replace that folder by a link to {state}, or create the container again",
                    ContainerError.NotStarted);
            }
        }
    }

    /// <summary>Removable disks are mounted below <c>/run/media</c>.</summary>
    private static bool IsEmptiedAtBoot(string path) => Path.GetFullPath(path).Split('/')[1..]
        is ["run", not "media", ..] or ["var", "run", not "media", ..] or ["tmp", ..] or ["dev", "shm", ..];

    /// <summary>A folder in the place of a file or socket would not mount, and would block the program that creates it.</summary>
    private static bool IsFile(Container container, LayerView image, string target)
    {
        var root = image.With(Path.Combine(container.Folder, "upper"));
        return root.Locate(root.Resolve(target)) is { } found && !FileNodes.IsDirectory(found);
    }

    private static ContainerException Missing(MountPoint point, string remedy) =>
        new($"{point.Type} source path does not exist: {point.Source}: {remedy}", ContainerError.NotStarted);
}
