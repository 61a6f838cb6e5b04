using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Volumes;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>Keeps volumes mounted while containers use them, and removes anonymous volumes with their containers.</summary>
internal sealed partial class ContainerVolumes(VolumeStore store, PluginMounts plugins, ContainerTable containers, ILogger logger)
{
    private readonly MemoryVolumes _memory = new(store);

    public PluginMounts Plugins => plugins;

    public NewVolumes NewVolumes => new(store, containers);

    public void Adopt(Container container)
    {
        store.Users.Adopt(container, NamesOf(container));
        _memory.Adopt(container, container.File.MountPoints);
    }

    /// <summary>Makes the container's volumes ready to be mounted, until <paramref name="user"/> releases them.</summary>
    public void Hold(object user, Container container)
    {
        store.Users.Hold(user, NamesOf(container), isTask: container.Owner.Length > 0);
        VolumeMounts.Write(container, store);
        _memory.Hold(user, container.File.MountPoints);
    }

    /// <inheritdoc cref="LeaseTable.Admit"/>
    public void Admit(Container container) => store.Leases.Admit(container);

    public void Release(object user)
    {
        store.Users.Release(user);
        TryRemove(() => _memory.Release(user));
    }

    /// <summary>Whether one of the container's volumes is mounted from a device or a server, which may not answer.</summary>
    public bool HasDevices(Container container) => NamesOf(container).Exists(name => store.Find(name)?.Options.Count > 0);

    /// <summary>One of the container's volumes that this node does not have; null if it has all.</summary>
    public string? FindMissing(Container container) => NamesOf(container).Find(name => store.Find(name) is null);

    public void UnmountUnused() => TryRemove(_memory.UnmountUnused);

    /// <summary>Lets a container's anonymous volumes outlive it.</summary>
    public void Keep(Container container) =>
        store.List().Where(volume => volume.ContainerId == container.Id).ToList().ForEach(volume => store.Keep(volume.Name));

    /// <summary>Removes a container's anonymous volumes, unless another container may use them. False if a removal failed.</summary>
    public bool RemoveAnonymous(string id)
    {
        var own = store.List().Where(volume => volume.ContainerId == id).ToList();
        own.ForEach(RemoveUnlessShared);
        return !own.Exists(volume => store.Find(volume.Name)?.ContainerId == id);
    }

    /// <summary>Removes the anonymous volumes that a container has borrowed, unless another container may use them.</summary>
    public void RemoveBorrowed(Container container)
    {
        foreach (var name in container.File.Config.Host.BorrowedVolumes)
        {
            TryRemove(() => store.TryRemove(name, () => MayBeUsed(name, but: container.Id)));
        }
    }

    /// <summary>What cannot be removed stays, and is tried again when the engine starts: no container keeps its host from working by what it leaves behind.</summary>
    public void TryRemove(Action remove)
    {
        try
        {
            remove();
        }
        catch (Exception failure) when (failure is LinuxException or IOException)
        {
            LogNotRemoved(failure.Message);
        }
    }

    private static List<string> NamesOf(Container container) =>
        [.. container.File.MountPoints.Where(mount => mount is { Volume.Length: > 0, Driver: null }).Select(mount => mount.Volume)];

    private bool MayBeUsed(string name, string but) => store.IsProtected(name)
        || containers.All.Any(other => other.Id != but && other.File.MountPoints.Any(mount => mount.Volume == name));

    private void RemoveUnlessShared(VolumeRecord volume) => TryRemove(() =>
    {
        if (!store.TryRemove(volume.Name, () => MayBeUsed(volume.Name, but: volume.ContainerId)))
        {
            store.Keep(volume.Name);
        }
    });

    [LoggerMessage(4208, LogLevel.Error, "What a container left behind cannot all be removed, which is tried again at the next start: {Error}")]
    private partial void LogNotRemoved(string error);
}
