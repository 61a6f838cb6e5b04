using SwarmNet.Engine.Containers.Files;
using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// The files of a container as its own processes see them, volumes included. All methods block, and throw <see cref="ContainerException"/> with Docker's sentences.
/// </summary>
public sealed class ContainerFiles : IDisposable
{
    private readonly Container _container;
    private readonly ScopedTree _root;
    private readonly Func<ContainerUser> _user;
    private readonly Action<string> _tell;
    private readonly Action _release;

    /// <param name="container">The container.</param>
    /// <param name="root">Its root, disposed with this.</param>
    /// <param name="user">Finds its user.</param>
    /// <param name="tell">Called with the names of events.</param>
    /// <param name="release">Called at the end.</param>
    internal ContainerFiles(Container container, ScopedTree root, Func<ContainerUser> user, Action<string> tell, Action release) =>
        (_container, _root, _user, _tell, _release) = (container, root, user, tell, release);

    /// <summary>The process whose mounts these are, and with which they vanish. Null if they were mounted for this object.</summary>
    internal ContainerProcess? Process { private get; init; }

    /// <summary>What is at a path; a link at its end is not followed.</summary>
    public ContainerFileStatus Stat(string path)
    {
        var (tree, inner, name) = Locate(path);
        using (tree)
        {
            using var file = tree.FindPlain(inner) ?? throw Missing(path);
            return new ContainerFileStatus(
                name, (long)(ulong)file.Status.stx_size, (ushort)file.Status.stx_mode, DateTimeOffset.FromUnixTimeSeconds(file.Status.stx_mtime.tv_sec), file.IsLink ? Follow(path, file) : "");
        }
    }

    /// <summary>Writes what is at a path as a tar archive, a folder with all that is in it. Of what the system mounts (<c>/proc</c>) there are only the places.</summary>
    public void Read(string path, Stream target, CancellationToken cancellationToken)
    {
        var (tree, inner, name) = Locate(path);
        using (tree)
        {
            (tree.FindPlain(inner) ?? throw Missing(path)).Dispose();
            var mounts = new HashSet<(uint, uint, ulong)>();
            foreach (var destination in _container.File.MountPoints.Where(mount => mount.Source.Length > 0).Select(mount => mount.Destination).Append("/"))
            {
                using var place = _root.Find(destination);
                if (place is not null)
                {
                    mounts.Add(place.Identity);
                }
            }

            var needsMounts = OverlapsMount(path);
            _tell("archive-path");
            var archive = new TreeArchive(tree, target, new ShrunkFiles());
            archive.AddAll(inner, name, place => !place.IsFolder || mounts.Contains(place.Identity), cancellationToken);
            ThrowIfLeaving();
            if (needsMounts)
            {
                ThrowIfUnmounted();
            }

            archive.Finish();
        }
    }

    /// <summary>Writes the whole file system without what is mounted in it as a tar archive.</summary>
    public void Export(Stream target, CancellationToken cancellationToken)
    {
        var archive = new TreeArchive(_root, target, new ShrunkFiles());
        using var root = _root.Open("/");
        foreach (var name in root.List())
        {
            archive.AddAll(name, name, static _ => false, cancellationToken);
        }

        ThrowIfLeaving();
        archive.Finish();
        _tell("export");
    }

    /// <summary>Unpacks a tar archive into a folder; plain, gzip or zstd.</summary>
    /// <param name="path">The folder; links are followed.</param>
    /// <param name="archive">The archive.</param>
    /// <param name="keepsKinds">Fail rather than replace a folder by something else, or the other way round.</param>
    /// <param name="isForUser">All is the container's user's, and not whose the archive says.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    public void Write(string path, Stream archive, bool keepsKinds, bool isForUser, CancellationToken cancellationToken)
    {
        var folder = Clean(path);
        using (var target = _root.Find(folder) ?? throw Missing(path))
        {
            if (!target.IsFolder)
            {
                throw new ContainerException("extraction point is not a directory");
            }

            if (IsReadOnly(target))
            {
                throw ReadOnly(null);
            }
        }

        try
        {
            var user = isForUser && _container.File.User.Length > 0 ? _user() : null;
            using var guarded = new GuardedStream(archive, ThrowIfUnmounted);
            new TreeUnpacker(_root, folder, new UnpackOptions(keepsKinds, user is null ? null : (user.Uid, user.Gid)))
                .Unpack(guarded, cancellationToken);
            ThrowIfUnmounted();
            _tell("extract-to-dir");
        }
        catch (Exception e) when (Images.Decompression.IsDamage(e))
        {
            throw new ContainerException($"the archive cannot be read: {e.Message}", inner: e);
        }
        catch (IOException e) when (e.HResult == (int)Errno.EROFS)
        {
            throw ReadOnly(e);
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        _root.Dispose();
        _release();
    }

    private static unsafe bool IsReadOnly(ScopedFile folder)
    {
        using CString path = new(folder.Path);
        return LibC.access(path, LibC.W_OK) != 0 && LinuxException.LastErrno == Errno.EROFS;
    }

    private ContainerException ReadOnly(Exception? cause) => new(
        _container.File.Config.Spec.ReadOnly ? "container rootfs is marked read-only" : "mounted volume is marked read-only", inner: cause);

    private static string Clean(string path) => "/" + Path.GetFullPath("/" + path).Trim('/');

    /// <summary>The folder that a path is in, as a tree of its own, the rest of the path, and what the archive calls it: with a slash or a dot at its end a link is followed.</summary>
    private (ScopedTree Tree, string Path, string Name) Locate(string path)
    {
        var clean = Clean(path);
        var isContents = Path.GetFileName(path.TrimEnd('/')) == ".";
        var isWhole = clean == "/" || path.EndsWith('/') || isContents;
        using var folder = _root.Find(isWhole ? clean : Path.GetDirectoryName(clean)!);
        if (folder is not { IsFolder: true })
        {
            throw folder is null ? Missing(path) : new ContainerException($"lstat {path}: not a directory");
        }

        var name = isContents ? "." : clean == "/" ? "/" : Path.GetFileName(clean);
        return (folder.ToTree(), isWhole ? "." : name, name);
    }

    /// <summary>Where a link leads in the end; when nothing is there, what it says.</summary>
    private string Follow(string path, ScopedFile link)
    {
        using var end = _root.Find(Clean(path));
        if (end is null)
        {
            return Path.GetFullPath(link.ReadLink(), Path.GetDirectoryName(Clean(path))!);
        }

        return PathOf(end);
    }

    private string PathOf(ScopedFile end)
    {
        using var root = _root.Open("/");
        var above = new FileInfo(root.Path).LinkTarget!.TrimEnd('/');
        return new FileInfo(end.Path).LinkTarget![above.Length..] is { Length: > 0 } inside ? inside : "/";
    }

    /// <summary>Whether a path leads into a mount, or has one below it.</summary>
    private bool OverlapsMount(string path)
    {
        var own = Resolve(path);
        return _container.File.MountPoints.Select(mount => Resolve(mount.Destination))
            .Any(mount => mount.StartsWith(own, StringComparison.Ordinal) || own.StartsWith(mount, StringComparison.Ordinal));

        string Resolve(string name)
        {
            using var file = _root.Find(Clean(name));
            return (file is null ? Clean(name) : PathOf(file)).TrimEnd('/') + "/";
        }
    }

    /// <summary>Once the process has ended, a volume's path leads into the container's own layer.</summary>
    private void ThrowIfUnmounted()
    {
        if (Process is null || _container.File.MountPoints.Count == 0)
        {
            return;
        }

        using var root = Process.OpenRoot() ?? throw new ContainerException(
            $"the container {_container.File.Config.Name} stopped during the copy, which is incomplete: copy the files again",
            ContainerError.Conflict);
    }

    /// <summary>Files that were gone before they were read are missing in the archive, which must not look whole.</summary>
    private void ThrowIfLeaving()
    {
        if (_container.IsLeaving)
        {
            throw ContainerException.NoSuch(_container.Id);
        }
    }

    private ContainerException Missing(string path) => new($"Could not find the file {path} in container {_container.Id}", ContainerError.NotFound);

    /// <summary>Ends a copy within a file too, because a volume that keeps changing cannot move.</summary>
    private sealed class GuardedStream(Stream inner, Action check) : Images.ForwardStream
    {
        public override int Read(Span<byte> buffer)
        {
            var count = inner.Read(buffer);
            check();
            return count;
        }
    }
}

/// <summary>What is at a path of a container.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="Mode">Type and permissions, as stat(2) has them.</param>
/// <param name="Modified">Its last change.</param>
/// <param name="LinkTarget">Where a symbolic link leads, from the container's root; empty for anything else.</param>
public sealed record ContainerFileStatus(string Name, long Bytes, int Mode, DateTimeOffset Modified, string LinkTarget);
