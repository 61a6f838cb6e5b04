using System.Buffers;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Copies a folder of an image into one that running containers may hold and change meanwhile. Every step is taken from a descriptor and follows no link,
/// and nothing that is there already is written to: whatever a container plants, only this folder is touched.
/// </summary>
internal static unsafe class ImageFolderCopy
{
    private const ushort NewFolder = 0x1C0; // 0700, until its owner is set
    private const ushort ModeBits = 0xFFF;

    private static int FolderFlags => O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

    /// <summary>Copies what is in <paramref name="folder"/> (a path free of links, <see cref="LayerView.FindFolder"/>), and its owner and mode. Blocks.</summary>
    /// <exception cref="IOException">The copy cannot be made, for example for want of space; a part of it may be there.</exception>
    public static void Run(LayerView image, string folder, string target)
    {
        var links = new Dictionary<ulong, FileDescriptor>();
        var todo = new Stack<Level>();
        try
        {
            // Without recursion: how deep an image nests its folders is its maker's choice.
            todo.Push(new Level(image, folder, FileDescriptor.Open(target, FolderFlags)));
            while (todo.TryPeek(out var level))
            {
                if (!level.Names.MoveNext())
                {
                    todo.Pop();
                    level.Finish();
                    level.Dispose();
                    continue;
                }

                var name = level.Names.Current;
                if (image.Locate($"{level.Path}/{name}") is { } source && Copy(source, level.Target, name, links) is { } inner)
                {
                    todo.Push(new Level(image, $"{level.Path}/{name}", inner));
                }
            }
        }
        finally
        {
            foreach (var level in todo)
            {
                level.Dispose();
            }

            foreach (var file in links.Values)
            {
                file.Dispose();
            }
        }
    }

    /// <summary>Copies one entry; a folder is returned, open, for what is in it.</summary>
    private static FileDescriptor? Copy(string source, FileDescriptor target, string name, Dictionary<ulong, FileDescriptor> links)
    {
        var status = FileNodes.TryGetStatus(source)!.Value;
        using CString path = new(name);
        if (S_ISDIR(status.stx_mode))
        {
            return mkdirat(target.Number, path, NewFolder) == 0
                ? new FileDescriptor(openat(target.Number, path, FolderFlags, 0)).OrThrow($"open {name}")
                : NullWhenTaken("mkdir", name);
        }

        if (S_ISREG(status.stx_mode))
        {
            CopyFile(source, status, target, name, links);
            return null;
        }

        if (S_ISLNK(status.stx_mode))
        {
            using CString text = new(FileNodes.TryReadLink(source));
            if (symlinkat(text, target.Number, path) != 0)
            {
                return NullWhenTaken("symlink", name);
            }
        }
        else if (mknodat(target.Number, path, status.stx_mode, makedev(status.stx_rdev_major, status.stx_rdev_minor)) != 0)
        {
            return NullWhenTaken("mknod", name);
        }

        var times = stackalloc[] { Time(status), Time(status) };
        Check(fchownat(target.Number, path, status.stx_uid, status.stx_gid, AT_SYMLINK_NOFOLLOW), "fchownat", name);
        Check(utimensat(target.Number, path, times, AT_SYMLINK_NOFOLLOW), "utimensat", name);
        return null;
    }

    private static void CopyFile(string source, in statx status, FileDescriptor target, string name, Dictionary<ulong, FileDescriptor> links)
    {
        using CString path = new(name);
        if (links.TryGetValue(status.stx_ino, out var first))
        {
            using CString opened = new($"/proc/self/fd/{first.Number}");
            if (linkat(AT_FDCWD, opened, target.Number, path, AT_SYMLINK_FOLLOW) != 0)
            {
                NullWhenTaken("link", name);
            }

            return;
        }

        var file = new FileDescriptor(openat(target.Number, path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR));
        if (file.IsInvalid)
        {
            NullWhenTaken("create", name);
            return;
        }

        try
        {
            using (var copy = new FileStream(new Microsoft.Win32.SafeHandles.SafeFileHandle(file.Number, ownsHandle: false), FileAccess.Write, 0))
            using (var reader = FileNodes.OpenRead(source))
            {
                CopyData(reader, copy);
            }

            SetOwner(file, source, status);
        }
        catch
        {
            file.Dispose();
            throw;
        }

        if (status.stx_nlink > 1)
        {
            links.Add(status.stx_ino, file);
        }
        else
        {
            file.Dispose();
        }
    }

    /// <summary>Holes stay holes, so that a sparse file cannot fill the disk.</summary>
    private static void CopyData(FileStream source, FileStream target)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(1 << 18);
        var offset = 0L;
        while (SparseFile.FindData(source.SafeFileHandle, offset) is { } data
            && RandomAccess.Read(source.SafeFileHandle, buffer, data) is > 0 and var count)
        {
            RandomAccess.Write(target.SafeFileHandle, buffer.AsSpan(0, count), data);
            offset = data + count;
        }

        ArrayPool<byte>.Shared.Return(buffer);
        target.SetLength(source.Length);
    }

    /// <summary>Owner first: changing it takes the set-user-id bit and the capabilities away.</summary>
    private static void SetOwner(FileDescriptor file, string source, in statx status)
    {
        Check(fchown(file.Number, status.stx_uid, status.stx_gid), "fchown", source);
        Check(fchmod(file.Number, (ushort)(status.stx_mode & ModeBits)), "fchmod", source);
        ArchivedAttributes.Apply(ArchivedAttributes.Read(source), (name, value) =>
        {
            using CString key = new(name);
            fixed (byte* at = value)
            {
                Check(fsetxattr(file.Number, key, at, (nuint)value.Length, 0), "fsetxattr", source);
            }
        });

        var times = stackalloc[] { Time(status), Time(status) };
        Check(futimens(file.Number, times), "futimens", source);
    }

    private static timespec Time(in statx status) => new() { tv_sec = status.stx_mtime.tv_sec, tv_nsec = (int)status.stx_mtime.tv_nsec };

    private static FileDescriptor? NullWhenTaken(string call, string name) =>
        LinuxException.LastErrno == Errno.EEXIST ? null : throw new LinuxException($"{call} {name}", LinuxException.LastErrno);

    private static void Check(int result, string call, string subject)
    {
        if (result != 0)
        {
            LinuxException.ThrowLast($"{call} {subject}");
        }
    }

    /// <summary>A folder that is being copied.</summary>
    private sealed class Level(LayerView image, string path, FileDescriptor target) : IDisposable
    {
        public string Path { get; } = path;

        public FileDescriptor Target { get; } = target;

        public IEnumerator<string> Names { get; } = image.List(path).GetEnumerator();

        /// <summary>What is in it is there: its owner, mode and time.</summary>
        public void Finish()
        {
            var source = image.Locate(Path)!;
            SetOwner(Target, source, FileNodes.TryGetStatus(source)!.Value);
        }

        public void Dispose()
        {
            Names.Dispose();
            Target.Dispose();
        }
    }
}
