using System.Runtime.InteropServices;
using Tmds.Linux;

namespace SwarmNet.Linux;

#pragma warning disable CS1591 // names and meaning are those of the header

/// <summary>
/// What <see cref="LibC"/> of the package Tmds.LibC lacks, in its manner: C's names and types, no logic. Every call that can fail sets the thread's last
/// P/Invoke error, which <see cref="LinuxException.LastErrno"/> reads, and returns what C returns (-1 = failed) unless told otherwise.
/// </summary>
[SupportedOSPlatform("linux")]
public static unsafe partial class LibCExtras
{
    private const string libc = "libc";

    // dirent.h: the record's length (u16), and the name, ended by a zero.
    public const int offsetof_dirent64_d_reclen = 16;
    public const int offsetof_dirent64_d_name = 19;

    [LibraryImport(libc, SetLastError = true)]
    public static partial nint getdents64(int fd, void* dirp, nuint count);

    // poll.h. The poll of Tmds.LibC does not record errno, so it cannot tell an interruption by a signal from a failure.
    [LibraryImport(libc, EntryPoint = "poll", SetLastError = true)]
    public static partial int poll_with_errno(pollfd* fds, nuint nfds, int timeout);

    // linux/netlink.h
    public const int NETLINK_ROUTE = 0;
    public const int NETLINK_SOCK_DIAG = 4;
    public const int NETLINK_XFRM = 6;
    public const int NETLINK_NETFILTER = 12;
    public const int NETLINK_GENERIC = 16;
    public const int NETLINK_ADD_MEMBERSHIP = 1;
    public const int NETLINK_CAP_ACK = 10;
    public const int NETLINK_EXT_ACK = 11;
    public const int NETLINK_GET_STRICT_CHK = 12;

    // sys/socket.h: numbers that are never given to another socket or network namespace (u64).
    public const int SO_COOKIE = 57;
    public const int SO_NETNS_COOKIE = 71;

    // linux/stat.h
    public const ulong STATX_ATTR_MOUNT_ROOT = 0x2000;

    // linux/nsfs.h: the CLONE_NEW* value of a namespace descriptor.
    public const int NS_GET_NSTYPE = 0xb703;

    // time.h
    public const int CLOCK_THREAD_CPUTIME_ID = 3;

    [LibraryImport(libc, SetLastError = true)]
    public static partial int clock_gettime(int clock, timespec* time);

    // malloc.h: 1 when memory went back to the kernel, else 0.
    [LibraryImport(libc)]
    public static partial int malloc_trim(nuint pad);

    // net/if.h
    public const short IFF_UP = 1;
    public const short IFF_RUNNING = 0x40;

    // signal.h
    [LibraryImport(libc, SetLastError = true)]
    public static partial void* signal(int sig, void* handler);

    // spawn.h: these return the error number. With glibc the attributes take 336 bytes and the file actions 80.
    public const short POSIX_SPAWN_SETSIGDEF = 0x04;
    public const short POSIX_SPAWN_SETSIGMASK = 0x08;
    public const short POSIX_SPAWN_SETSID = 0x80;
    public const int sizeof_posix_spawn_block = 512;

    [LibraryImport(libc)]
    public static partial int posix_spawnp(int* pid, byte* file, void* file_actions, void* attrp, byte** argv, byte** envp);

    [LibraryImport(libc)]
    public static partial int posix_spawnattr_init(void* attr);

    [LibraryImport(libc)]
    public static partial int posix_spawnattr_destroy(void* attr);

    [LibraryImport(libc)]
    public static partial int posix_spawnattr_setflags(void* attr, short flags);

    [LibraryImport(libc)]
    public static partial int posix_spawnattr_setsigdefault(void* attr, sigset_t* sigdefault);

    [LibraryImport(libc)]
    public static partial int posix_spawnattr_setsigmask(void* attr, sigset_t* sigmask);

    [LibraryImport(libc)]
    public static partial int posix_spawn_file_actions_init(void* file_actions);

    [LibraryImport(libc)]
    public static partial int posix_spawn_file_actions_destroy(void* file_actions);

    [LibraryImport(libc)]
    public static partial int posix_spawn_file_actions_adddup2(void* file_actions, int fildes, int newfildes);

    [LibraryImport(libc)]
    public static partial int posix_spawn_file_actions_addchdir_np(void* file_actions, byte* path);

    // stdio.h
    [LibraryImport(libc, SetLastError = true)]
    public static partial int renameat(int olddirfd, byte* oldpath, int newdirfd, byte* newpath);

    // sys/inotify.h
    public const int IN_NONBLOCK = 0x800;
    public const int IN_CLOEXEC = 0x80000;
    public const uint IN_MODIFY = 0x2;
    public const uint IN_CLOSE_WRITE = 0x8;
    public const uint IN_MOVED_TO = 0x80;

    [LibraryImport(libc, SetLastError = true)]
    public static partial int inotify_init1(int flags);

    [LibraryImport(libc, SetLastError = true)]
    public static partial int inotify_add_watch(int fd, byte* pathname, uint mask);

    [LibraryImport(libc, SetLastError = true)]
    public static partial int inotify_rm_watch(int fd, int wd);

    // sys/prctl.h
    public const int PR_SET_CHILD_SUBREAPER = 36;

    [LibraryImport(libc, SetLastError = true)]
    public static partial int prctl(int option, nuint arg2, nuint arg3, nuint arg4, nuint arg5);

    // sys/syscall.h: glibc has these functions since 2.36; the numbers are the same on all architectures.
    public const int SYS_pidfd_send_signal = 424;
    public const int SYS_pidfd_open = 434;
    public const int SYS_pidfd_getfd = 438;

    public static int pidfd_getfd(int pidfd, int targetfd, uint flags) => (int)LibC.syscall(SYS_pidfd_getfd, pidfd, targetfd, flags);

    public static int pidfd_open(int pid, uint flags) => (int)LibC.syscall(SYS_pidfd_open, pid, flags);

    public static int pidfd_send_signal(int pidfd, int sig, void* info, uint flags) =>
        (int)LibC.syscall(SYS_pidfd_send_signal, pidfd, sig, info, flags);

    // linux/mount.h
    public const int SYS_open_tree = 428;
    public const int SYS_move_mount = 429;
    public const uint OPEN_TREE_CLONE = 1;
    public const uint MOVE_MOUNT_F_EMPTY_PATH = 0x4;
    public const uint MOVE_MOUNT_T_SYMLINKS = 0x10;

    public static int open_tree(int dirfd, byte* path, uint flags) => (int)LibC.syscall(SYS_open_tree, dirfd, path, flags);

    public static int move_mount(int from_dirfd, byte* from_path, int to_dirfd, byte* to_path, uint flags) =>
        (int)LibC.syscall(SYS_move_mount, from_dirfd, from_path, to_dirfd, to_path, flags);

    // sys/sysmacros.h
    public static ulong makedev(uint major, uint minor) =>
        (minor & 0xff) | ((major & 0xfff) << 8) | ((ulong)(minor & ~0xffu) << 12) | ((ulong)(major & ~0xfffu) << 32);

    // sys/wait.h
    public const int WNOHANG = 1;
    public const int WEXITED = 4;
    public const int P_PIDFD = 3;

    [LibraryImport(libc, SetLastError = true)]
    public static partial int waitid(int idtype, int id, siginfo_sigchld* infop, int options);

    [LibraryImport(libc, SetLastError = true)]
    public static partial int waitpid(int pid, int* wstatus, int options);

    // sys/xattr.h
    [LibraryImport(libc, SetLastError = true)]
    public static partial int fsetxattr(int fd, byte* name, void* value, nuint size, int flags);

    [LibraryImport(libc, SetLastError = true)]
    public static partial int setxattr(byte* path, byte* name, void* value, nuint size, int flags);

    [LibraryImport(libc, SetLastError = true)]
    public static partial nint getxattr(byte* path, byte* name, void* value, nuint size);

    [LibraryImport(libc, SetLastError = true)]
    public static partial nint listxattr(byte* path, byte* list, nuint size);

    [LibraryImport(libc, SetLastError = true)]
    public static partial int lsetxattr(byte* path, byte* name, void* value, nuint size, int flags);

    [LibraryImport(libc, SetLastError = true)]
    public static partial nint lgetxattr(byte* path, byte* name, void* value, nuint size);

    [LibraryImport(libc, SetLastError = true)]
    public static partial nint llistxattr(byte* path, byte* list, nuint size);

    // termios.h
    [LibraryImport(libc)]
    public static partial void cfmakeraw(termios* termios_p);

    // unistd.h
    public const int SEEK_DATA = 3;

    /// <summary><c>struct ifreq</c> of <c>net/if.h</c> with the flags member of its union.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 40)]
    public struct ifreq_flags
    {
        public fixed byte ifr_name[16];
        public short ifr_flags;
    }

    /// <summary><c>siginfo_t</c> of <c>signal.h</c> as waitid(2) fills it. The package's has <c>si_code</c> in the place of <c>si_errno</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 128)]
    public struct siginfo_sigchld
    {
        [FieldOffset(8)]
        public int si_code;

        [FieldOffset(16)]
        public int si_pid;

        [FieldOffset(24)]
        public int si_status;
    }

    /// <summary><c>linux/netlink.h</c></summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct sockaddr_nl
    {
        public ushort nl_family;
        public ushort nl_pad;
        public uint nl_pid;
        public uint nl_groups;
    }

    /// <summary><c>sys/time.h</c></summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct timeval
    {
        public long tv_sec;
        public long tv_usec;
    }
}
