using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Daemon.Sockets;

/// <summary>Replaces a bind-mounted socket in the mount namespace of a running process (open_tree(2), move_mount(2); Linux 5.2).</summary>
internal static unsafe class SocketMount
{
    /// <summary>
    /// Mounts <paramref name="source"/> at <paramref name="target"/> of the process if another socket is mounted there, and says whether
    /// it did. Throws <see cref="LinuxException"/>.
    /// </summary>
    public static bool Refresh(int pid, string source, string target, bool isReadOnly)
    {
        var isReplaced = false;
        LinuxException? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                isReplaced = RefreshOnThisThread(pid, source, target, isReadOnly);
            }
            catch (LinuxException e)
            {
                failure = e;
            }
        })
        {
            IsBackground = true,
            Name = "mounts",
        };
        thread.Start();

        // The process may have mounted a file system on the way to the target that never answers.
        return !thread.Join(TimeSpan.FromSeconds(10)) ? throw new LinuxException($"look up {target}", Errno.ETIMEDOUT)
            : failure is not null ? throw failure
            : isReplaced;
    }

    /// <summary>The thread no longer shares its root with the process afterwards, and must end.</summary>
    private static bool RefreshOnThisThread(int pid, string source, string target, bool isReadOnly)
    {
        using var home = FileDescriptor.Open("/proc/thread-self/ns/mnt", O_RDONLY);
        using var mounts = FileDescriptor.Open($"/proc/{pid}/ns/mnt", O_RDONLY);
        using CString from = new(source);
        using CString to = new(target);
        using var tree = new FileDescriptor(open_tree(AT_FDCWD, from, OPEN_TREE_CLONE | (uint)O_CLOEXEC)).OrThrow($"open_tree {source}");
        var error = Visit(mounts.Number, tree.Number, to, isReadOnly, out var isReplaced);
        _ = setns(home.Number, CLONE_NEWNS);
        return error == 0 ? isReplaced : throw new LinuxException($"mount {source} on {target}", (Errno)error);
    }

    /// <summary>Enters the mount namespace and stays there. Returns an error number, or 0.</summary>
    private static int Visit(int mounts, int tree, byte* target, bool isReadOnly, out bool isReplaced)
    {
        // Inside, the root is the container's, where the runtime must not look for a library. So each call is bound beforehand, with
        // an empty path that makes it fail.
        byte empty = 0;
        statx wanted, found;
        _ = umount2(&empty, 0);
        _ = mount(null, &empty, null, MS_PRIVATE, null);
        _ = move_mount(-1, &empty, -1, &empty, 0);
        _ = errno;
        isReplaced = false;
        if (statx(tree, &empty, AT_EMPTY_PATH, STATX_BASIC_STATS, &wanted) != 0 || unshare(CLONE_FS) != 0 || setns(mounts, CLONE_NEWNS) != 0
            || statx(AT_FDCWD, target, 0, STATX_BASIC_STATS, &found) != 0)
        {
            return errno;
        }

        var isSame = found.stx_ino == wanted.stx_ino
            && found.stx_dev_major == wanted.stx_dev_major && found.stx_dev_minor == wanted.stx_dev_minor;
        if (isSame || (found.stx_mode & S_IFMT) != S_IFSOCK)
        {
            return 0;
        }

        // The kernel mounts nothing on top of a deleted file, so the old mount goes first.
        isReplaced = umount2(target, MNT_DETACH) == 0
            && move_mount(tree, &empty, AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS) == 0
            && (!isReadOnly || mount(null, target, null, MS_BIND | MS_REMOUNT | MS_RDONLY, null) == 0)
            && mount(null, target, null, MS_PRIVATE, null) == 0;
        return isReplaced ? 0 : errno;
    }
}
