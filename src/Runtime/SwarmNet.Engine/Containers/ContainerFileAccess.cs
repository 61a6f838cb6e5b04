using SwarmNet.Engine.Containers.Files;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>Opens containers' files, compares them with their images, and commits them to new images.</summary>
internal sealed class ContainerFileAccess(
    ContainerTable containers, ImageStore images, ContainerMaker maker, ContainerVolumes volumes, ContainerSupervisor supervisor)
{
    public async Task<ContainerFiles> OpenFilesAsync(string id, FileAccess access, CancellationToken cancellationToken)
    {
        var (container, held) = await HoldAsync(id, cancellationToken);
        var (user, hasPlugins) = (new object(), false);
        try
        {
            if (container.Process is { } process && process.OpenRoot() is { } running)
            {
                held.Dispose();
                return new ContainerFiles(container, running, User, Tell, static () => { }) { Process = process };
            }

            await (container.Supervision ?? Task.CompletedTask).WaitAsync(cancellationToken);

            // Its layer must not be mounted twice.
            await supervisor.Shims.DismissAsync(container);
            if (container.Owner.Length == 0)
            {
                // A restart policy would take a folder that was created here for the real one.
                var isAwaited = container.Restarting is not null || RestartDecision.AtStart(container.File);
                MountSources.Restore(container, maker.ViewOf(container), isForPolicy: isAwaited);
            }
            else if (volumes.FindMissing(container) is { } volume)
            {
                throw new ContainerException(
                    $"the container has ended, and its node no longer has volume {volume}: start its service, or read the current copy "
                    + $"with `swarm volume export {volume}`",
                    ContainerError.Conflict);
            }

            volumes.Hold(user, container);
            hasPlugins = PluginMounts.Of(container).Any();
            await volumes.Plugins.MountAsync(container, () => maker.ViewOf(container), cancellationToken);
            var (root, mounts) = await OwnThread.RunAsync(() => StoppedRoot.Mount(container, images.Layers.Folder, access));
            if (access == FileAccess.Read && !hasPlugins)
            {
                // However long that takes, nobody waits for it.
                held.Dispose();
            }

            return new ContainerFiles(container, root, User, Tell, () =>
            {
                mounts.Dispose();
                _ = ReleaseAsync();
            });
        }
        catch
        {
            await ReleaseAsync();
            throw;
        }

        async Task ReleaseAsync()
        {
            using (held)
            {
                volumes.Release(user);
                await (hasPlugins ? volumes.Plugins.ReleaseAsync(container) : Task.CompletedTask);
            }
        }

        void Tell(string action) => containers.Publish(action, container);

        ContainerUser User() => ContainerAccounts.UserOf(container, maker.ViewOf(container), groups: []);
    }

    public Task<IReadOnlyList<ContainerChange>> ListChangesAsync(string id, CancellationToken cancellationToken)
    {
        var container = containers.Get(id);
        return Task.Run(() => Compare(container, static changes => changes.List()), cancellationToken);
    }

    public async Task<ImageRecord> CommitAsync(string id, CommitRequest request, CancellationToken cancellationToken)
    {
        var (container, held) = await HoldAsync(id, cancellationToken);
        var isFrozen = false;
        try
        {
            isFrozen = request.IsPausing && await TryPauseAsync(container, true, cancellationToken);
            var image = await images.CommitAsync(
                images.Inspect(container.File.ImageId),
                file => Compare(container, changes =>
                {
                    changes.Archive(file, cancellationToken);
                    return true;
                }),
                defaults => CommittedDefaults.Of(container.File, defaults),
                request,
                string.Join(' ', container.File.Command),
                cancellationToken);
            containers.Publish(new ContainerEvent("commit", container.Record(), new("imageID", image.Id))
            {
                MoreDetails = [new("comment", request.Comment), new("imageRef", image.RepoTags is [var tag, ..] ? tag : "")],
            });
            return image;
        }
        finally
        {
            if (isFrozen)
            {
                await TryPauseAsync(container, false, CancellationToken.None);
            }

            held.Dispose();
        }
    }

    /// <summary>False when it is so already, or does not run: it may end at any moment.</summary>
    private async Task<bool> TryPauseAsync(Container container, bool isPaused, CancellationToken cancellationToken)
    {
        try
        {
            await supervisor.PauseAsync(container, isPaused, cancellationToken);
            return true;
        }
        catch (ContainerException e) when (e.Error == ContainerError.Conflict)
        {
            return false;
        }
    }

    /// <summary>The container, which is neither started nor removed until the hold is disposed.</summary>
    private async Task<(Container Container, IDisposable Held)> HoldAsync(string id, CancellationToken cancellationToken)
    {
        var container = containers.Get(id);
        return (container, await container.HoldAsync(cancellationToken));
    }

    private T Compare<T>(Container container, Func<ChangedFiles, T> work)
    {
        using var written = new ScopedTree(FileDescriptor.Open(Path.Combine(container.Folder, "upper"), O_PATH | O_DIRECTORY));
        return work(new ChangedFiles(maker.ViewOf(container), written));
    }
}
