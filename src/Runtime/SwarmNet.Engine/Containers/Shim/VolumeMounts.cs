using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Volumes;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>A container's volumes that are folders of a server, or block devices: the daemon writes down what is to be mounted, and the shim mounts it.</summary>
/// <remarks>
/// In the shim's mount namespace the mounts end with the container, and the host never sees them. The OCI runtime could not make them: the kernel reaches a server from the network
/// namespace of the process that mounts, which is the container's there and the host's here. They are in a file, since everybody on the host can read a command line, and there may be passwords.
/// </remarks>
internal static class VolumeMounts
{
    private const string FileName = "volumes";

    // Volume, folder, file system, device, options.
    private const int Lines = 5;

    /// <exception cref="ContainerException">A server's name has no address.</exception>
    public static void Write(Container container, VolumeStore volumes)
    {
        List<string> lines = [];
        foreach (var name in container.File.MountPoints.Select(mount => mount.Volume).Where(name => name.Length > 0).Distinct())
        {
            if (volumes.Find(name) is { } volume && LocalVolumeOptions.Parse(volume.Options) is { IsMounted: true, IsInMemory: false } options)
            {
                lines.AddRange([name, volume.Path, options.Type, options.Device, options.Server.Length == 0 ? options.MountOptions : $"addr={AddressOf(name, options.Server)},{options.MountOptions}"]);
            }
        }

        if (lines.Count > 0)
        {
            DurableFile.Replace(Path.Combine(container.Folder, FileName), System.Text.Encoding.UTF8.GetBytes(string.Join('\n', lines)), DurableFile.Secret);
        }
    }

    /// <summary>Mounts what the daemon has written down for the container with this folder.</summary>
    public static void Mount(string folder)
    {
        var file = Path.Combine(folder, FileName);
        foreach (var volume in StoredPath.IsFile(file) ? File.ReadAllText(file).Split('\n').Chunk(Lines) : [])
        {
            Mount(volume[0], volume[1], volume[2], volume[3], volume[4]);
        }
    }

    /// <exception cref="ShimException">The kernel refuses.</exception>
    public static void Mount(string name, string path, string type, string device, string mountOptions)
    {
        var options = mountOptions.Split(',', StringSplitOptions.RemoveEmptyEntries);
        ulong_t flags = default;
        foreach (var option in options)
        {
            flags |= Flag(option) ?? default;
        }

        try
        {
            MountTable.Mount(device, path, type, flags, string.Join(',', options.Where(option => Flag(option) is null)));
        }
        catch (LinuxException e)
        {
            throw new ShimException($"error while mounting volume '{name}': " + (e.Errno == Errno.ENODEV ? $"the kernel has no {type}: load it with \"modprobe {type}\""
                : device.StartsWith("/dev/", StringComparison.Ordinal) ? $"{device}: {e.Message}" : e.Message));
        }
    }

    /// <summary>What mount(2) takes as a number; 0 for what is so without being asked for. Null for an option of the file system.</summary>
    private static ulong_t? Flag(string option) => option switch
    {
        "ro" => MS_RDONLY,
        "nosuid" => MS_NOSUID,
        "nodev" => MS_NODEV,
        "noexec" => MS_NOEXEC,
        "sync" => MS_SYNCHRONOUS,
        "dirsync" => MS_DIRSYNC,
        "noatime" => MS_NOATIME,
        "nodiratime" => MS_NODIRATIME,
        "relatime" => MS_RELATIME,
        "strictatime" => MS_STRICTATIME,
        "defaults" or "rw" or "suid" or "dev" or "exec" or "async" or "atime" or "diratime" => default(ulong_t),
        _ => null,
    };

    /// <summary>The kernel takes no names.</summary>
    private static IPAddress AddressOf(string volume, string server)
    {
        try
        {
            return IPAddress.TryParse(server, out var address) ? address : System.Net.Dns.GetHostAddresses(server)[0];
        }
        catch (SocketException e)
        {
            throw new ContainerException($"error while mounting volume '{volume}': the address of {server}: {e.Message}", ContainerError.NotStarted, e);
        }
    }
}
