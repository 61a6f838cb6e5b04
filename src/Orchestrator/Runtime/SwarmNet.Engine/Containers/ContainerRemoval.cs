using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>Removes containers, and what earlier processes left of containers whose records are lost.</summary>
internal sealed class ContainerRemoval(
    ContainerTable containers,
    ContainerVolumes volumes,
    ContainerNetworking networking,
    ContainerSupervisor supervisor,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>Containers that were started and have no record any more, until they are removed.</summary>
    public List<Container> Orphans { get; } = [];

    public async Task RemoveLeftoversAsync(string containersFolder, CancellationToken cancellationToken)
    {
        await StartupCleanup.WaitAsync(Orphans.Select(lost => (lost.Id, DeleteAsync(lost))), time, logger, cancellationToken);
        Orphans.RemoveAll(lost => lost.Removal.Task.IsCompleted);
        volumes.UnmountUnused();
        var known = containers.All.Concat(Orphans).Select(c => c.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var folder in Directory.GetDirectories(containersFolder).Where(f => !known.Contains(Path.GetFileName(f))))
        {
            volumes.TryRemove(() => FileTree.Remove(folder));
        }

        volumes.RemoveAnonymous(id => !known.Contains(id));
    }

    public async Task RemoveAsync(string id, bool force, bool withVolumes, CancellationToken cancellationToken)
    {
        var container = containers.Get(id);
        if (!force && container.Record() is { State: ContainerState.Running or ContainerState.Paused or ContainerState.Restarting } running)
        {
            throw new ContainerException(
                $"cannot remove container \"/{running.Name}\": container is {running.State.ToString().ToLowerInvariant()}: stop the container before removing or force remove",
                ContainerError.Conflict);
        }

        if (!withVolumes)
        {
            volumes.Keep(container);
        }

        container.Restarting?.Cancellation.Cancel();
        supervisor.Signal(container, SIGKILL, thaws: true);
        using var held = await container.HoldForRemovalAsync(cancellationToken);
        if (containers.All.Contains(container))
        {
            await DeleteAsync(container);
        }
    }

    /// <summary>Kills and removes the container with its folder, cgroups, network and anonymous volumes.</summary>
    public async Task DeleteAsync(Container container)
    {
        if (container is { Process: { } process, Supervision: { } supervision })
        {
            await Task.WhenAny(container.Launched, supervision);
            process.Signal(SIGKILL);
            await supervision;
        }

        await supervisor.ForgetRunAsync(container);
        if (container.Delivery is { } delivery)
        {
            await delivery.FinishAsync();
            await delivery.DisposeAsync();
        }

        await networking.LeaveAsync(container);
        await Task.Run(() => Delete(container));
    }

    public void Delete(Container container)
    {
        container.IsLeaving = true;
        container.Dispose();
        Cgroups.RemoveOf(container.File.Cgroup);
        volumes.TryRemove(() => FileTree.Remove(container.Folder));
        volumes.RemoveAnonymous(id => id == container.Id);
        containers.Remove(container.Id);
        container.Removal.TrySetResult(container.File.ExitCode);
        containers.Publish("destroy", container);
    }
}
