using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>
/// Starts and stops the containers of managed plugins. They have an engine and an image store of their own, so that nothing that lists,
/// prunes or counts containers and images sees them. Every start makes a new container.
/// </summary>
internal sealed class PluginHost : IAsyncDisposable
{
    public PluginHost(ContainerEngineOptions options, TimeProvider time, ILogger logger)
    {
        Images = new ImageStore(options.StateFolder, time, logger);
        Engine = new ContainerEngine(options, Images, time: time, logger: logger as ILogger<ContainerEngine>);
    }

    public ImageStore Images { get; }

    public ContainerEngine Engine { get; }

    public ContainerRecord? Find(ManagedPlugin plugin) => Engine.List().FirstOrDefault(container => container.Name == plugin.Id);

    /// <summary>Returns the container's id. The kernel's mounts of an earlier run stay, because containers may use them.</summary>
    public async Task<string> StartAsync(ManagedPlugin plugin, CancellationToken cancellationToken)
    {
        await RemoveContainerAsync(plugin, cancellationToken);
        Directory.CreateDirectory(plugin.SocketFolder, LayerStore.OwnerOnly);
        Directory.CreateDirectory(plugin.ChangesFolder);
        if (plugin.Config.PropagatedMount.Length > 0)
        {
            Share(plugin.PropagatedFolder);
        }

        var container = await Engine.CreateAsync(PluginContainer.Of(plugin), cancellationToken);

        // It holds at most the working directory, which the runtime makes again.
        FileTree.Remove(container.ChangesFolder);
        Directory.CreateSymbolicLink(container.ChangesFolder, plugin.ChangesFolder);
        await Engine.StartAsync(container.Id, cancellationToken);
        return container.Id;
    }

    /// <summary>Afterwards nothing is mounted in the plugin's folder.</summary>
    public async Task StopAsync(ManagedPlugin plugin, CancellationToken cancellationToken)
    {
        if (Find(plugin) is { } container)
        {
            await Engine.StopAsync(container.Id, null, cancellationToken);
        }

        await RemoveContainerAsync(plugin, cancellationToken);
        MountTable.UnmountBelow(plugin.Folder);
        while (MountTable.Unmount(plugin.PropagatedFolder))
        {
            // A removal would delete the volumes' data through any mount that is left, so this does not rely on the mount table.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Engine.DisposeAsync();
        Images.Dispose();
    }

    /// <summary>Makes the folder a shared mount with a peer group of its own, whatever the host's mounts are.</summary>
    private static void Share(string folder)
    {
        Directory.CreateDirectory(folder);
        var mounts = MountTable.List().Where(mount => (mount.MountPoint + "/").StartsWith(folder + "/", StringComparison.Ordinal)).ToList();

        // The servers of these have ended with the earlier run, and they would be in the way of new mounts.
        mounts.FindAll(mount => mount.MountPoint != folder && mount.FileSystemType.Split('.')[0] is "fuse" or "fuseblk")
            .ForEach(mount => MountTable.Unmount(mount.MountPoint));
        if (!mounts.Exists(mount => mount.MountPoint == folder))
        {
            MountTable.Bind(folder, folder);
            MountTable.SetPropagation(folder, MS_PRIVATE);
        }

        MountTable.SetPropagation(folder, MS_SHARED);
    }

    private async Task RemoveContainerAsync(ManagedPlugin plugin, CancellationToken cancellationToken)
    {
        if (Find(plugin) is { } container)
        {
            await Engine.RemoveAsync(container.Id, force: true, cancellationToken);
        }

        FileTree.Remove(plugin.SocketFolder);
    }
}
