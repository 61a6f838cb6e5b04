using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Files;

/// <summary>
/// Compares what a container has written with its image. overlayfs has that in a folder of its own, where a character device 0:0 stands for what is deleted, and a
/// folder with an attribute for one that shows nothing of the image's.
/// </summary>
/// <param name="image">The image's files.</param>
/// <param name="written">What the container has written.</param>
internal sealed class ChangedFiles(LayerView image, ScopedTree written)
{
    private const string Whiteout = ".wh.";

    // What every container has mounted: the runtime makes the places where an image lacks them.
    private static readonly HashSet<string> _places =
        ["/dev", "/dev/console", "/dev/mqueue", "/dev/pts", "/dev/shm", "/etc", "/etc/hostname", "/etc/hosts", "/etc/resolv.conf", "/proc", "/sys", "/sys/fs", "/sys/fs/cgroup"];

    private readonly List<ContainerChange> _changes = [];

    /// <summary>All changes, folders before what is in them.</summary>
    public IReadOnlyList<ContainerChange> List()
    {
        AddFolder("", isHiding: false);
        return _changes;
    }

    /// <summary>Writes the changes as an image's layer.</summary>
    public void Archive(Stream target, CancellationToken cancellationToken)
    {
        var archive = new TreeArchive(written, target);
        using (var root = written.Open("/"))
        {
            archive.Add(root, "./");
        }

        foreach (var change in List())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var name = change.Path[1..];
            if (change.Kind == ContainerChangeKind.Deleted)
            {
                archive.AddMark(Path.Combine(Path.GetDirectoryName(name)!, Whiteout + Path.GetFileName(name)));
            }
            else if (written.FindPlain(change.Path) is { } file)
            {
                using (file)
                {
                    archive.Add(file, name);
                }
            }
        }

        archive.Finish();
    }

    /// <param name="path">The folder; empty for the root.</param>
    /// <param name="isHiding">Whether what the image has in it does not show.</param>
    private void AddFolder(string path, bool isHiding)
    {
        using var folder = written.FindPlain(path + "/");
        var names = folder?.List() ?? [];
        foreach (var name in names)
        {
            Add($"{path}/{name}", isHiding);
        }

        if (isHiding && image.FindFolder(path) == path)
        {
            foreach (var name in image.List(path).Except(names).Order(StringComparer.Ordinal).Where(name => image.Locate($"{path}/{name}") is not null))
            {
                _changes.Add(new ContainerChange($"{path}/{name}", ContainerChangeKind.Deleted));
            }
        }
    }

    private void Add(string path, bool isHiding)
    {
        using var file = written.FindPlain(path);
        if (file is null)
        {
            return; // gone meanwhile
        }

        var original = image.Locate(path) is { } place ? FileNodes.TryGetStatus(place) : null;
        if (S_ISCHR(file.Status.stx_mode) && file.Status is { stx_rdev_major: 0, stx_rdev_minor: 0 })
        {
            if (original is not null)
            {
                _changes.Add(new ContainerChange(path, ContainerChangeKind.Deleted));
            }

            return;
        }

        // The shim adds these two.
        if (original is null && (path == "/.dockerenv" || (path == "/etc/mtab" && file.IsLink && file.ReadLink() == "/proc/mounts")))
        {
            return;
        }

        var at = _changes.Count;
        _changes.Add(new ContainerChange(path, original is null ? ContainerChangeKind.Added : ContainerChangeKind.Modified));
        if (file.IsFolder)
        {
            AddFolder(path, isHiding || file.ReadAttributes().GetValueOrDefault("trusted.overlay.opaque") is [(byte)'y']);
        }

        var isEmpty = _changes.Count == at + 1 && (file.IsFolder || file.Status.stx_size == 0);
        var isSame = file.IsFolder && original is { } old && old.stx_mode == file.Status.stx_mode && old.stx_uid == file.Status.stx_uid && old.stx_gid == file.Status.stx_gid;
        if (isEmpty && (isSame || (original is null && _places.Contains(path))))
        {
            _changes.RemoveAt(at);
        }
    }
}
