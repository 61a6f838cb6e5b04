using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// A file tree in which somebody else makes, swaps and removes links while it is read or written. The kernel resolves every path as for a process whose root
/// this is (openat2(2)), so that no link and no <c>..</c> leads anywhere else.
/// </summary>
/// <param name="root">The root, or any folder; disposed with this.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[SupportedOSPlatform("linux")]
public sealed unsafe class ScopedTree(FileDescriptor root) : IDisposable
{
    // A lookup of ".." fails when something is renamed at that moment.
    private const int Attempts = 100;

    /// <summary>What is at a path, with links in the folders above followed, and the last one too. Throws <see cref="LinuxException"/>.</summary>
    public ScopedFile Open(string path) => new(Open(path, RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS, 0).OrThrow($"open {path}"));

    /// <summary>As <see cref="Open(string)"/>, but null when nothing is there.</summary>
    public ScopedFile? Find(string path) => Find(path, RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS, 0);

    /// <summary>What is at a path that has no links in it; one at its end is not followed. Null when nothing is there, or a link has come into the path.</summary>
    public ScopedFile? FindPlain(string path) => Find(path, RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS, O_NOFOLLOW);

    /// <summary>A folder, with links followed; it and those above it are made where nothing is. Throws <see cref="IOException"/>.</summary>
    public ScopedFile OpenFolder(string path)
    {
        if (Find(path) is not { } found)
        {
            using var above = OpenFolder(Path.GetDirectoryName(path)!);
            FileNodes.CreateDirectory($"{above.Path}/{Path.GetFileName(path)}");
            found = Open(path);
        }

        if (!found.IsFolder)
        {
            found.Dispose();
            throw new LinuxException($"open {path}", Errno.ENOTDIR);
        }

        return found;
    }

    /// <inheritdoc />
    public void Dispose() => root.Dispose();

    private ScopedFile? Find(string path, ulong resolve, int flags)
    {
        var found = Open(path, resolve, flags);
        return !found.IsInvalid ? new ScopedFile(found)
            : LinuxException.LastErrno is Errno.ENOENT or Errno.ENOTDIR or Errno.ELOOP ? null
            : throw new LinuxException($"open {path}", LinuxException.LastErrno);
    }

    [SuppressMessage("Reliability", "CA2000", Justification = "Invalid ones hold nothing.")]
    private FileDescriptor Open(string path, ulong resolve, int flags)
    {
        using CString name = new(path);
        open_how how = new() { flags = (ulong)(O_PATH | O_CLOEXEC | flags), resolve = resolve };
        for (var left = Attempts; ; left--)
        {
            var fd = openat2(root.Number, name, &how, sizeof(open_how));
            if (fd >= 0 || left == 0 || LinuxException.LastErrno != Errno.EAGAIN)
            {
                return new FileDescriptor(fd);
            }
        }
    }
}
