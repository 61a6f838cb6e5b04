using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>Copies files by reflink, which shares their blocks and takes little time whatever their size.</summary>
internal static class FileClones
{
    // linux/fs.h
    private const int Ficlone = 0x40049409;

    /// <summary>
    /// Clones files with their modification times, until the file system refuses. The source may change meanwhile, so no link in it is
    /// followed. The target must have no link where the entries have a folder.
    /// </summary>
    /// <param name="source">The folder to read.</param>
    /// <param name="target">The folder to write. What it has already is skipped.</param>
    /// <param name="entries">Files and folders, each after its parent.</param>
    public static unsafe void Make(string source, string target, IEnumerable<KeyValuePair<string, FileStatus>> entries)
    {
        using var from = new ScopedTree(FileDescriptor.Open(source, O_PATH | O_DIRECTORY));
        var times = stackalloc timespec[2];
        foreach (var (path, status) in entries.Where(entry => FileNodes.TryGetStatus(target + entry.Key) is null))
        {
            if (status.IsFolder)
            {
                FileNodes.CreateDirectory(target + path);
            }

            using var original = status.IsRegular ? TryFind(from, path) : null;
            if (original is null || !S_ISREG(original.Status.stx_mode))
            {
                continue;
            }

            using var input = FileDescriptor.Open(original.Path, O_RDONLY);
            using var output = FileNodes.Create(target + path);
            var clone = (int)output.SafeFileHandle.DangerousGetHandle();
            var modified = original.Status.stx_mtime;
            times[0] = times[1] = new timespec { tv_sec = modified.tv_sec, tv_nsec = (int)modified.tv_nsec };
            if (ioctl(clone, Ficlone, input.Number) != 0 || futimens(clone, times) != 0)
            {
                FileTree.Remove(target + path);
                return;
            }
        }
    }

    private static ScopedFile? TryFind(ScopedTree tree, string path)
    {
        try
        {
            return tree.FindPlain(path);
        }
        catch (LinuxException e) when (e.Errno is Errno.ELOOP or Errno.ENOTDIR)
        {
            return null;
        }
    }
}
