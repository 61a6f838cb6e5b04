using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Files;

/// <summary>
/// Makes a working directory that the image lacks. Docker does that when it creates the container, so the directory is in <c>diff</c> and
/// in new volumes. The runtime would wait for the first start, and could not make it in a read-only volume.
/// </summary>
internal static class WorkingDirectory
{
    /// <summary>Adds it to the upper folder of a new container. Mounting the overlay for that would flush the host's file system.</summary>
    public static void AddToRoot(Container container, LayerView image)
    {
        var path = image.Resolve(container.File.WorkingFolder);
        if (path.Length <= 1 || image.Locate(path) is not null)
        {
            return;
        }

        // The directories above it hide those of the image, so they need the same owners and modes.
        var parents = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var parent = Path.GetDirectoryName(path)!; parent != "/"; parent = Path.GetDirectoryName(parent)!)
        {
            if (image.Locate(parent) is { } source)
            {
                parents[parent] = source;
            }
        }

        if (parents.Values.All(FileNodes.IsDirectory))
        {
            var upper = Path.Combine(container.Folder, "upper");
            ImpliedDirectories.Write(parents, upper);
            Make(upper, path);
        }
    }

    /// <summary>Makes the absolute <paramref name="path"/> below a folder. No link leads out of that folder.</summary>
    public static void Make(string folder, string path)
    {
        using var tree = new ScopedTree(FileDescriptor.Open(folder, O_PATH | O_DIRECTORY));
        try
        {
            tree.OpenFolder(path).Dispose();
        }
        catch (LinuxException)
        {
            // A file is in the way, which the start reports.
        }
    }
}
