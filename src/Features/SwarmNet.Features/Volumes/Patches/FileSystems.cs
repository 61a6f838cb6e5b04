using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>The kernel's calls for what only some file systems can do: reflinks, and the subvolumes of Btrfs.</summary>
internal static unsafe partial class FileSystems
{
    /// <summary>In a snapshot, the empty folder that stands for a subvolume inside the original has this number.</summary>
    public const ulong NestedSubvolumeInode = 2;

    // linux/magic.h
    private const uint BtrfsMagic = 0x9123683E;
    private const uint XfsMagic = 0x58465342;
    private const uint TmpfsMagic = 0x01021994;

    // OpenZFS, sys/fs/zfs.h
    private const uint ZfsMagic = 0x2FC12FC1;

    // linux/fs.h, linux/btrfs.h and linux/btrfs_tree.h
    private const int Ficlone = 0x40049409;
    private const int SnapshotCreate = 0x50009401;
    private const int SubvolumeCreate = 0x5000940E;
    private const int SnapshotDestroy = 0x5000940F;
    private const int ArgumentBytes = 4096;
    private const ulong SubvolumeInode = 256;

    public static bool IsBtrfs(string path) => TypeOf(path) == BtrfsMagic;

    public static bool IsZfs(string path) => TypeOf(path) == ZfsMagic;

    /// <summary>Whether two files that name the same place on the disk have the same data there.</summary>
    public static bool HasExtentMaps(string path) => TypeOf(path) is BtrfsMagic or XfsMagic;

    /// <summary>Its pages are never written back, so a write through a memory mapping need never change a time.</summary>
    public static bool IsInMemory(string path) => TypeOf(path) == TmpfsMagic;

    public static bool IsSubvolume(string path) => FileNodes.TryGetStatus(path)?.stx_ino == SubvolumeInode && IsBtrfs(path);

    /// <summary>Makes an empty file share all blocks of another. False where the file system cannot.</summary>
    public static bool TryClone(SafeFileHandle original, SafeFileHandle clone) =>
        ioctl((int)clone.DangerousGetHandle(), Ficlone, (int)original.DangerousGetHandle()) == 0;

    public static void CreateSubvolume(string path) => Check(Call(SubvolumeCreate, path, 0), $"create the subvolume {path}");

    /// <summary>The snapshot is writable, so that it can be patched, and deleted like a folder.</summary>
    public static void Snapshot(string subvolume, string path)
    {
        using var original = FileDescriptor.Open(subvolume, O_RDONLY | O_DIRECTORY);
        Check(Call(SnapshotCreate, path, original.Number), $"take a snapshot of {subvolume}");
    }

    /// <summary>Removes a tree. A subvolume goes at once, whatever it holds.</summary>
    public static void Remove(string path)
    {
        if (!IsSubvolume(path) || Call(SnapshotDestroy, path, 0) != Errno.None)
        {
            FileTree.Remove(path);
        }
    }

    public static void RemoveAttribute(string path, string attribute)
    {
        using CString name = new(path);
        using CString key = new(attribute);
        if (RemoveLinkAttribute(name, key) != 0 && LinuxException.LastErrno != Errno.ENODATA)
        {
            LinuxException.ThrowLast($"remove {attribute} of {path}");
        }
    }

    private static uint TypeOf(string path)
    {
        // struct statfs begins with f_type.
        var status = stackalloc long[32];
        using CString name = new(path);
        return StatFs(name, status) == 0 ? (uint)status[0] : 0;
    }

    private static Errno Call(int request, string path, long original)
    {
        // struct btrfs_ioctl_vol_args: a descriptor, and the name.
        var arguments = new byte[ArgumentBytes];
        MemoryMarshal.Write(arguments, in original);
        Encoding.UTF8.GetBytes(Path.GetFileName(path), arguments.AsSpan(sizeof(long)));
        using var parent = FileDescriptor.Open(Path.GetDirectoryName(path)!, O_RDONLY | O_DIRECTORY);
        fixed (byte* at = arguments)
        {
            return ioctl(parent.Number, request, at) == 0 ? Errno.None : LinuxException.LastErrno;
        }
    }

    private static void Check(Errno errno, string operation)
    {
        if (errno != Errno.None)
        {
            throw new LinuxException(operation, errno);
        }
    }

    [LibraryImport("libc", EntryPoint = "statfs")]
    private static partial int StatFs(byte* path, long* status);

    [LibraryImport("libc", EntryPoint = "lremovexattr", SetLastError = true)]
    private static partial int RemoveLinkAttribute(byte* path, byte* name);
}
