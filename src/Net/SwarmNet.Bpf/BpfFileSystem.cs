using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Bpf;

/// <summary>Folders in which maps and links can be pinned. Each is a file system of its own: what is pinned there ends with the mount, so with its mount namespace at the latest.</summary>
public static class BpfFileSystem
{
    /// <summary>Whether the folder is the root of one.</summary>
    public static bool IsMounted(string folder)
    {
        if (!Directory.Exists(folder))
        {
            return false;
        }

        // The mount table has paths without symbolic links.
        using FileDescriptor opened = FileDescriptor.Open(folder, LibC.O_RDONLY | LibC.O_DIRECTORY);
        string? path = new FileInfo($"/proc/self/fd/{opened.Number}").LinkTarget;
        return MountTable.List().LastOrDefault(mount => mount.MountPoint == path)?.FileSystemType == "bpf";
    }

    /// <summary>Makes the folder and mounts one there, for root alone, unless there is one.</summary>
    /// <exception cref="LinuxException">The kernel refuses; it takes CAP_SYS_ADMIN.</exception>
    public static void Mount(string folder)
    {
        if (!IsMounted(folder))
        {
            Directory.CreateDirectory(folder);
            MountTable.Mount("bpf", folder, "bpf", data: "mode=0700");
        }
    }

    /// <summary>Removes the pins, the mount and the folder. Absence is not an error.</summary>
    public static void Delete(string folder)
    {
        if (IsMounted(folder))
        {
            // Other mount namespaces may have copies of the mount. Names with a dot are the kernel's own.
            foreach (string pin in Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Where(static pin => !Path.GetFileName(pin).Contains('.')))
            {
                File.Delete(pin);
            }

            MountTable.Unmount(folder);
        }

        if (Directory.Exists(folder))
        {
            Directory.Delete(folder);
        }
    }
}
