using System.ComponentModel;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>Bounds what a folder holds, on XFS and ext4 that are mounted with <c>prjquota</c> (quotactl_fd(2), Linux 5.14).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[SupportedOSPlatform("linux")]
public static unsafe class ProjectQuota
{
    // The same on all architectures.
    private const int SYS_quotactl_fd = 443;

    // linux/quota.h; struct if_dqblk in words of 64 bits.
    private const uint Q_GETQUOTA = 0x800007, Q_SETQUOTA = 0x800008, PRJQUOTA = 2, QIF_BLIMITS = 1, QIF_DQBLKSIZE = 1024;
    private const int HardLimit = 0, Inodes = 5, Valid = 8, QuotaWords = 9;

    // linux/dqblk_xfs.h; struct fs_quota_stat in words of 16 bits.
    private const uint Q_XGETQSTAT = 0x5805, FS_QUOTA_PDQ_ENFD = 0x20;
    private const int StateFlags = 1, StateWords = 40;

    // linux/fs.h; struct fsxattr in words of 32 bits.
    private const uint FS_IOC_FSGETXATTR = 0x801C581F, FS_IOC_FSSETXATTR = 0x401C5820, FS_XFLAG_PROJINHERIT = 0x200;
    private const int Flags = 0, Project = 3, AttributeWords = 7;

    // Administrators and other programs count their projects from small numbers.
    private const int FirstProject = 1 << 24;

    /// <summary>Whether the file system of this folder keeps projects to their bounds.</summary>
    /// <exception cref="LinuxException">There is no such folder.</exception>
    public static bool IsEnforced(string folder)
    {
        using var opened = FileDescriptor.Open(folder, O_RDONLY | O_DIRECTORY);
        ushort* state = stackalloc ushort[StateWords];
        return Control(opened, Q_XGETQSTAT, 0, state) && (state[StateFlags] & FS_QUOTA_PDQ_ENFD) != 0;
    }

    /// <summary>Makes an empty folder a project of its own that holds at most so many bytes, rounded up to KiB.</summary>
    /// <exception cref="LinuxException">The file system refuses.</exception>
    public static void Set(string folder, long bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bytes);
        using var opened = FileDescriptor.Open(folder, O_RDONLY | O_DIRECTORY);
        ulong* quota = stackalloc ulong[QuotaWords];
        uint* attributes = stackalloc uint[AttributeWords];
        Attributes(opened, FS_IOC_FSGETXATTR, attributes);
        do
        {
            attributes[Project] = (uint)Random.Shared.Next(FirstProject, int.MaxValue);
        }
        while (Control(opened, Q_GETQUOTA, attributes[Project], quota) && (quota[Inodes] | quota[HardLimit]) != 0);

        attributes[Flags] |= FS_XFLAG_PROJINHERIT;
        Attributes(opened, FS_IOC_FSSETXATTR, attributes);
        Limit(opened, attributes[Project], bytes);
    }

    /// <summary>Takes back the bound that <see cref="Set"/> gave a folder, which the file system would keep beyond the folder's end.</summary>
    /// <exception cref="LinuxException">The file system refuses.</exception>
    public static void Clear(string folder)
    {
        using var opened = FileDescriptor.Open(folder, O_RDONLY | O_DIRECTORY);
        uint* attributes = stackalloc uint[AttributeWords];
        Attributes(opened, FS_IOC_FSGETXATTR, attributes);
        if (attributes[Project] >= FirstProject)
        {
            Limit(opened, attributes[Project], 0);
        }
    }

    private static void Limit(FileDescriptor folder, uint project, long bytes)
    {
        ulong* quota = stackalloc ulong[QuotaWords];
        new Span<ulong>(quota, QuotaWords).Clear();
        quota[HardLimit] = ((ulong)bytes + QIF_DQBLKSIZE - 1) / QIF_DQBLKSIZE;
        quota[Valid] = QIF_BLIMITS;
        if (!Control(folder, Q_SETQUOTA, project, quota))
        {
            LinuxException.ThrowLast($"set the quota of project {project}");
        }
    }

    private static void Attributes(FileDescriptor folder, uint request, uint* attributes)
    {
        if (ioctl(folder.Number, unchecked((int)request), attributes) != 0)
        {
            LinuxException.ThrowLast("read or set the project of a folder");
        }
    }

    // QCMD(command, PRJQUOTA)
    private static bool Control(FileDescriptor folder, uint command, uint project, void* data) => (int)syscall(SYS_quotactl_fd, folder.Number, (command << 8) | PRJQUOTA, project, data) == 0;
}
