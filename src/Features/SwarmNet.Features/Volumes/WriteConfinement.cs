using System.Diagnostics;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes;

/// <summary>Starts a program that reads untrusted input as root, in a mount namespace where it can write to one folder only.</summary>
internal static class WriteConfinement
{
    // asm-generic/unistd.h, linux/fcntl.h and linux/mount.h
    private const int MountSetattr = 442;
    private const int Recursive = 0x8000;
    private const ulong ReadOnlyNoSuidNoDev = 0x7;

    // linux/mount.h. Before Linux 5.10 it has no effect.
    private const uint NoSymbolicLinks = 256;

    /// <summary>A process inherits the namespace of the thread that starts it. Only root has rights to take away.</summary>
    /// <param name="folder">Where it may write.</param>
    /// <param name="start">Starts the process.</param>
    /// <param name="untrusted">Folders in which it cannot follow symbolic links.</param>
    public static Process Start(string folder, Func<Process> start, params string[] untrusted)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            return start();
        }

        Process? process = null;
        try
        {
            using var confined = MountNamespace.Create(() =>
            {
                MakeAllReadOnly();
                MountTable.Bind(folder, folder);

                // An archive may hold device files, which tar must create but never open.
                Remount(folder, MS_NODEV | MS_NOSUID | MS_NOEXEC | (untrusted.Contains(folder) ? NoSymbolicLinks : 0));
                foreach (var other in untrusted.Except([folder]))
                {
                    MountTable.Bind(other, other);
                    Remount(other, MS_RDONLY | MS_NODEV | MS_NOSUID | MS_NOEXEC | NoSymbolicLinks);
                }

                // A shell needs it for a command in the background.
                MountTable.Bind("/dev/null", "/dev/null");
                Remount("/dev/null", MS_RDONLY | MS_NOSUID);
                process = start();
            });
        }
        catch (LinuxException e)
        {
            process?.Kill();
            process?.Dispose();
            throw new ApiException(500, $"the program that copies cannot be confined to the volume's folder: {e.Message}");
        }

        return process!;
    }

    private static unsafe void MakeAllReadOnly()
    {
        // struct mount_attr: attr_set, attr_clr, propagation, userns_fd.
        var attributes = stackalloc ulong[] { ReadOnlyNoSuidNoDev, 0, 0, 0 };
        fixed (byte* root = "/"u8)
        {
            if ((int)syscall(MountSetattr, AT_FDCWD, root, Recursive, attributes, 4 * sizeof(ulong)) == 0)
            {
                return;
            }
        }

        // Before Linux 5.12 each mount must be looked up, which waits for a file server that does not answer.
        MountTable.List().ToList().ForEach(mount => TryMakeReadOnly(mount.MountPoint));
    }

    private static void Remount(string target, Tmds.Linux.ulong_t flags) =>
        MountTable.Mount("none", target, "none", MS_REMOUNT | MS_BIND | flags);

    private static void TryMakeReadOnly(string target)
    {
        try
        {
            Remount(target, MS_RDONLY | MS_NODEV | MS_NOSUID);
        }
        catch (LinuxException e) when (target != "/" && e.Errno is Errno.ENOENT or Errno.ENOTDIR or Errno.EINVAL or Errno.EACCES)
        {
            // It is gone, or hidden by another mount, so the program cannot reach it either.
        }
    }
}
