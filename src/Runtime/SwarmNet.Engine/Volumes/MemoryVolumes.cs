using System.Collections.Concurrent;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Volumes;

/// <summary>
/// Volumes of the type tmpfs. Each mount of one would be a file system of its own, so there is one, on the host, from its first user's start to its last one's end.
/// It outlives this process; the next one says anew who uses it. Thread-safe.
/// </summary>
internal sealed class MemoryVolumes(VolumeStore volumes)
{
    private readonly ConcurrentDictionary<object, List<VolumeRecord>> _users = new();

    /// <summary>Has those among a container's volumes mounted until <see cref="Release"/>, also after a failure.</summary>
    /// <exception cref="ContainerException">The kernel does not take a volume's options.</exception>
    public void Hold(object user, IEnumerable<MountPoint> mounts)
    {
        foreach (var volume in Adopt(user, mounts))
        {
            lock (volumes.LockOf(volume.Name))
            {
                Directory.CreateDirectory(volume.Path);
                if (!IsMounted(volume))
                {
                    Mount(volume, LocalVolumeOptions.Parse(volume.Options)!);
                }
            }
        }
    }

    /// <summary>As <see cref="Hold"/> for a container that has them already.</summary>
    public List<VolumeRecord> Adopt(object user, IEnumerable<MountPoint> mounts) =>
        _users[user] = [.. mounts.Select(mount => volumes.Find(mount.Volume)).OfType<VolumeRecord>().Where(IsInMemory)];

    public void Release(object user)
    {
        if (_users.TryRemove(user, out var held))
        {
            held.ForEach(UnmountUnused);
        }
    }

    /// <summary>Unmounts those whose containers have ended while no engine was there.</summary>
    public void UnmountUnused() => volumes.List().Where(IsInMemory).ToList().ForEach(UnmountUnused);

    private static bool IsInMemory(VolumeRecord volume) => volume.Options.GetValueOrDefault("type") == "tmpfs";

    private static bool IsMounted(VolumeRecord volume) =>
        FileNodes.TryGetStatus(volume.Path) is { } data && FileNodes.TryGetStatus(Path.GetDirectoryName(volume.Path)!) is { } above
        && (data.stx_dev_major, data.stx_dev_minor) != (above.stx_dev_major, above.stx_dev_minor);

    private static void Mount(VolumeRecord volume, LocalVolumeOptions options)
    {
        try
        {
            VolumeMounts.Mount(volume.Name, volume.Path, options.Type, options.Device, options.MountOptions);
        }
        catch (ShimException e)
        {
            throw new ContainerException($"{e.Message} Its options are \"{options.MountOptions}\".", ContainerError.NotStarted, e);
        }
    }

    private void UnmountUnused(VolumeRecord volume)
    {
        lock (volumes.LockOf(volume.Name))
        {
            if (!_users.Values.Any(held => held.Exists(other => other.Name == volume.Name)) && MountTable.Unmount(volume.Path))
            {
                // Shims of other containers have copies of the mount, which keep its memory. They go with the folder that they are on.
                FileTree.Remove(volume.Path);
                Directory.CreateDirectory(volume.Path);
            }
        }
    }
}
