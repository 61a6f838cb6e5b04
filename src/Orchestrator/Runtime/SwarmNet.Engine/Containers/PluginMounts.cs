using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Volumes.Plugins;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Has plugins mount a container's volumes while it runs. The bundle binds a symbolic link in the container's folder, which leads to the
/// plugin's mount. The link exists from before the Mount call until after the Unmount call, so the next daemon knows what to release.
/// </summary>
internal sealed partial class PluginMounts(PluginVolumes volumes, ContainerTable containers, ILogger logger, CancellationToken stopping)
{
    private const string NotMounted = "not-mounted";

    public static string LinkOf(Container container, string volume) =>
        Path.Combine(container.Folder, "volume-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(volume)), 0, 8));

    public static IEnumerable<MountPoint> Of(Container container) =>
        container.File.MountPoints.Where(mount => mount.Driver is not null).DistinctBy(mount => mount.Volume);

    public async Task CreateAsync(Container container, CancellationToken cancellationToken)
    {
        foreach (var mount in Of(container))
        {
            var asked = Asked(container, mount);
            try
            {
                await volumes.CreateAsync(
                    mount.Volume, mount.Driver!, asked.VolumeOptions?.Labels.ToDictionary() ?? [],
                    asked.VolumeOptions?.DriverConfig?.Options.ToDictionary() ?? [], asked.Source.Length == 0 ? container.Id : "",
                    cancellationToken);
            }
            catch (ContainerException e) when (e.Error == ContainerError.NotFound)
            {
                // Clients take a 404 to mean that the image is missing, and pull it.
                throw new ContainerException(e.Message, inner: e);
            }
        }
    }

    /// <summary>Mounts them, and before the first start fills empty ones from the image. Release them after a failure too.</summary>
    public async Task MountAsync(Container container, Func<LayerView> image, CancellationToken cancellationToken)
    {
        await ReleaseAsync(container);
        foreach (var mount in Of(container))
        {
            Link(mount.Source, NotMounted);
            var path = PluginClient.Text((await CallAsync("Mount", container, mount, cancellationToken))["Mountpoint"]);
            Link(mount.Source, path.StartsWith('/') ? path : throw new ContainerException(
                $"volume plugin {mount.Driver} gave no absolute path for volume {mount.Volume}", ContainerError.NotStarted));
            if (container.File.StartedAt is null
                && Asked(container, mount).VolumeOptions is not ({ Nocopy: true } or { Subpath.Length: > 0 })
                && image() is var view && view.FindFolder(mount.Destination) is { } folder)
            {
                // A remote file system may block.
                await ImageStore.OnThread(() => Fill(view, folder, path));
            }
        }
    }

    /// <summary>Unmounts them. If a plugin does not answer, that is tried again at the container's next start, or its removal.</summary>
    public async Task ReleaseAsync(Container container)
    {
        foreach (var mount in Of(container).Where(mount => new FileInfo(mount.Source).LinkTarget is not null))
        {
            try
            {
                await CallAsync("Unmount", container, mount, stopping);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (ContainerException e)
            {
                LogFailed(mount.Volume, e.Message);
                if (e.Error != ContainerError.NotStarted)
                {
                    continue;
                }
            }

            File.Delete(mount.Source);
        }
    }

    /// <summary>Removes the container's anonymous volumes, unless another container uses them.</summary>
    public async Task RemoveAnonymousAsync(Container container)
    {
        foreach (var name in Of(container).Select(mount => mount.Volume))
        {
            try
            {
                if (volumes.Find(name) is { } volume && volume.ContainerId == container.Id)
                {
                    await volumes.TryRemoveAsync(
                        volume, force: false,
                        () => containers.All.Any(other => other != container && Of(other).Any(mount => mount.Volume == name)), stopping);
                }
            }
            catch (ContainerException e)
            {
                LogFailed(name, e.Message);
            }
        }
    }

    private static Mount Asked(Container container, MountPoint mount) =>
        container.File.Config.Spec.Mounts.FirstOrDefault(asked => asked.Target == mount.Destination) ?? new Mount();

    private static void Link(string link, string target)
    {
        File.Delete(link);
        File.CreateSymbolicLink(link, target);
    }

    private static bool Fill(LayerView image, string folder, string path)
    {
        try
        {
            var isEmpty = !Directory.EnumerateFileSystemEntries(path).Any();
            if (isEmpty)
            {
                ImageFolderCopy.Run(image, folder, path);
            }

            return isEmpty;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or Linux.LinuxException)
        {
            throw new ContainerException(
                $"copying the image's {folder} into the volume failed, which volume-nocopy skips: {e.Message}",
                ContainerError.NotStarted, e);
        }
    }

    private Task<JsonNode> CallAsync(string method, Container container, MountPoint mount, CancellationToken cancellationToken) =>
        volumes.Client.CallAsync(mount.Driver!, method, new() { ["Name"] = mount.Volume, ["ID"] = container.Id }, cancellationToken);

    [LoggerMessage(4243, LogLevel.Error, "Volume {Volume} could not be released: {Error}")]
    private partial void LogFailed(string volume, string error);
}
