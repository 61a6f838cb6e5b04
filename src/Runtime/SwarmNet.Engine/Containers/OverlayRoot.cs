using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>A container's root file system: overlayfs over the layers of its image.</summary>
internal static class OverlayRoot
{
    // What a kernel may have on by default, and what would make the upper folder say less than it must: renamed folders would be references to the image's, and files whose
    // mode has changed would have no content. With an index the folder could not be mounted again after it was part of another mount.
    private const string Plain = "redirect_dir=off,metacopy=off,index=off";

    /// <summary>
    /// Says that what is written will be thrown away, even after a crash. Unmounting then does not flush the host's whole file system
    /// (Documentation/filesystems/overlayfs.rst, "Volatile mount").
    /// </summary>
    public static void MarkVolatile(string writes) => File.WriteAllBytes($"{writes}/volatile", []);

    /// <summary>Mounts it. All names must fit into a page, so those of layers are relative to the working folder.</summary>
    /// <param name="place">Where.</param>
    /// <param name="lower">Layers, highest first, separated by colons.</param>
    /// <param name="writes">Has the folders <c>upper</c> for what is written, and <c>work</c>.</param>
    public static void Mount(string place, string lower, string writes)
    {
        var options = $"lowerdir={lower},upperdir={writes}/upper,workdir={writes}/work,{Plain}";
        if (StoredPath.IsFile($"{writes}/volatile"))
        {
            // The kernel leaves this to refuse a second mount, which is safe as long as the host has not crashed.
            FileTree.Remove($"{writes}/work/work/incompat");
            try
            {
                MountTable.Mount("overlay", place, "overlay", default, options + ",volatile");
                return;
            }
            catch (LinuxException e) when (e.Errno == Errno.EINVAL)
            {
                // Linux before 5.10.
            }
        }

        MountTable.Mount("overlay", place, "overlay", default, options);
    }
}
