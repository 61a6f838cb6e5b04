using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Files;

/// <summary>The file tree of a container that does not run, with its volumes, mounted where only this finds it.</summary>
internal static class StoppedRoot
{
    private static readonly string[] _networkFiles = ["resolv.conf", "hostname", "hosts"];

    /// <summary>Mounts it; blocks. Both are to be disposed, the tree first.</summary>
    /// <param name="container">The container, which does not run. When it is written it must not be started before both are disposed.</param>
    /// <param name="layers">Folder of the images' layers.</param>
    /// <param name="access">What for.</param>
    public static (ScopedTree Root, MountNamespace Mounts) Mount(Container container, string layers, FileAccess access)
    {
        ScopedTree? root = null;
        try
        {
            var mounts = MountNamespace.Create(() =>
            {
                // Only this thread's.
                Directory.SetCurrentDirectory(layers);
                var folder = container.Folder;
                if (access == FileAccess.Read)
                {
                    MountView(container);
                }
                else
                {
                    OverlayRoot.Mount(container.RootFolder, container.File.Lower, folder);
                }

                root = new ScopedTree(FileDescriptor.Open(container.RootFolder, O_PATH | O_DIRECTORY));
                if (container.File.StartedAt is null)
                {
                    // Tasks, and containers of earlier releases, were created without it.
                    WorkingDirectory.Make(container.RootFolder, container.File.WorkingFolder);
                }

                foreach (var name in _networkFiles)
                {
                    if (NetworkFile(folder, name, access) is { } file)
                    {
                        Bind(root, file, "/etc/" + name, isReadOnly: false);
                    }
                }

                VolumeMounts.Mount(container.Folder);
                foreach (var mount in container.File.MountPoints.Where(mount => mount.Source.Length > 0).OrderBy(mount => mount.Destination.Count(c => c == '/')))
                {
                    using var volume = new ScopedTree(FileDescriptor.Open(mount.Source, O_PATH));
                    using var part = Subpath(container, mount) is { Length: > 0 } subpath ? volume.Open(subpath) : null;
                    Bind(root, part?.Path ?? mount.Source, mount.Destination, mount.IsReadOnly);
                }

                if (container.File.Config.Spec.ReadOnly)
                {
                    MountTable.Mount("none", container.RootFolder, "none", MS_BIND | MS_REMOUNT | MS_RDONLY);
                }
            });
            return (root!, mounts);
        }
        catch
        {
            root?.Dispose();
            throw;
        }
    }

    /// <summary>
    /// What the container has written is one more layer here, so that the container's start can mount it meanwhile. The places of volumes, which may be missing,
    /// are made in memory.
    /// </summary>
    private static void MountView(Container container)
    {
        var (written, view) = (Path.Combine(container.Folder, "upper"), Path.Combine(container.Folder, "work"));
        MountTable.Mount("none", view, "tmpfs");
        Directory.CreateDirectory(view + "/work");
        Directory.CreateDirectory(view + "/upper");

        // The root folder is the highest layer's.
        var root = FileNodes.TryGetStatus(written)!.Value;
        FileNodes.ChangeOwner(view + "/upper", root.stx_uid, root.stx_gid);
        FileNodes.ChangeMode(view + "/upper", (ushort)(root.stx_mode & 0xFFF));
        OverlayRoot.Mount(container.RootFolder, $"{written}:{container.File.Lower}", view);
    }

    /// <summary>Before the first start, a reader finds the file empty, as in Docker. That one is in the view's memory.</summary>
    private static string? NetworkFile(string folder, string name, FileAccess access)
    {
        if (File.Exists(Path.Combine(folder, name)))
        {
            return Path.Combine(folder, name);
        }

        if (access != FileAccess.Read)
        {
            return null;
        }

        var empty = Path.Combine(folder, "work", name);
        File.WriteAllBytes(empty, []);
        return empty;
    }

    private static string Subpath(Container container, MountPoint mount) =>
        container.File.Config.Spec.Mounts.FirstOrDefault(asked => asked.Target == mount.Destination)?.VolumeOptions?.Subpath ?? "";

    private static void Bind(ScopedTree root, string source, string destination, bool isReadOnly)
    {
        if (Directory.Exists(source))
        {
            root.OpenFolder(destination).Dispose();
        }
        else if (root.Find(destination) is { } there)
        {
            there.Dispose();
        }
        else
        {
            using var above = root.OpenFolder(Path.GetDirectoryName(destination)!);
            new FileStream($"{above.Path}/{Path.GetFileName(destination)}", FileMode.CreateNew).Dispose();
        }

        using (var place = root.Open(destination))
        {
            MountTable.Bind(source, place.Path, recursive: true);
        }

        if (isReadOnly)
        {
            using var mounted = root.Open(destination);
            MountTable.Mount("none", mounted.Path, "none", MS_BIND | MS_REMOUNT | MS_RDONLY);
        }
    }
}
