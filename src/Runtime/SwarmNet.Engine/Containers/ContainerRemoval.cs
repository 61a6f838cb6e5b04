using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>Removes containers, finishes interrupted removals, and stops containers whose records are lost.</summary>
internal sealed class ContainerRemoval(
    ContainerTable containers,
    ContainerVolumes volumes,
    ContainerNetworking networking,
    ContainerSupervisor supervisor,
    TimeProvider time,
    ILogger logger)
{
    private const string RemovedSuffix = ".removed";

    /// <summary>Containers that were started and have no readable record, until they are stopped.</summary>
    public List<Container> Orphans { get; } = [];

    /// <summary>Whether the folder is of no use: its removal was begun, or its creation ended before it held anything.</summary>
    public static bool IsLeftover(string folder) => folder.EndsWith(RemovedSuffix, StringComparison.Ordinal)
        || Directory.EnumerateFileSystemEntries(folder).All(entry => Path.GetFileName(entry) == "container.json.new"
            || (Directory.Exists(entry) && !Directory.EnumerateFileSystemEntries(entry).Any()));

    public async Task RemoveLeftoversAsync(IEnumerable<string> folders, CancellationToken cancellationToken)
    {
        // An orphan may be a task that is about to be replaced, so it must not go on writing. Its files stay.
        await StartupCleanup.WaitAsync(Orphans.Select(lost => (lost.Id, StopOrphanAsync(lost))), time, logger, cancellationToken);
        Orphans.RemoveAll(lost => lost.Removal.Task.IsCompleted);
        volumes.UnmountUnused();
        foreach (var folder in folders)
        {
            RemoveFiles(folder, Path.GetFileNameWithoutExtension(folder));
        }
    }

    /// <summary>Kills and removes the container with its folder, cgroups, network and anonymous volumes. The caller has the turn.</summary>
    public async Task DeleteAsync(Container container, bool withVolumes = true)
    {
        await KillAsync(container);
        await volumes.Plugins.ReleaseAsync(container);
        if (withVolumes)
        {
            await volumes.Plugins.RemoveAnonymousAsync(container);
        }

        await networking.LeaveAsync(container);
        await Task.Run(() =>
        {
            if (withVolumes)
            {
                volumes.RemoveBorrowed(container);
            }

            Delete(container);
            containers.Publish("destroy", container);
        });
    }

    /// <summary>Removes a container without an event, as befits one whose creation was refused.</summary>
    public void Delete(Container container)
    {
        container.IsLeaving = true;
        container.Dispose();
        Cgroups.RemoveOf(container.File.Cgroup);
        RemoveFiles(MarkRemoved(container), container.Id);
        if (container.OutlivesBoot && StoredPath.IsFile(Path.Combine(container.Folder, "container.json")))
        {
            throw new ContainerException($"{container.Folder} cannot be removed, so the container would be back after the daemon's "
                + "next start: repair that disk, and remove it again");
        }

        containers.Remove(container.Id);
        container.Removal.TrySetResult(container.File.ExitCode);
        container.TellEnd();
    }

    /// <summary>The name tells the next start that an interrupted removal may be finished.</summary>
    private static string MarkRemoved(Container container)
    {
        var folder = container.Folder;
        try
        {
            Directory.Move(folder, folder + RemovedSuffix);
        }
        catch (IOException)
        {
            // A removal must work on a full disk too.
            return folder;
        }

        if (container.OutlivesBoot)
        {
            DurableFile.SyncFolder(Path.GetDirectoryName(folder)!);
        }

        return folder + RemovedSuffix;
    }

    private void RemoveFiles(string folder, string id) => volumes.TryRemove(() =>
    {
        // The folder stays as long as a volume does, so that the next start tries again.
        if (volumes.RemoveAnonymous(id))
        {
            FileTree.Remove(folder);
        }
        else
        {
            Array.ForEach(Directory.GetFileSystemEntries(folder), FileTree.Remove);
        }
    });

    private async Task StopOrphanAsync(Container orphan)
    {
        await KillAsync(orphan);
        orphan.Dispose();
        Cgroups.RemoveOf(orphan.File.Cgroup);
        orphan.Removal.TrySetResult(orphan.File.ExitCode);
    }

    private async Task KillAsync(Container container)
    {
        if (container is { Process: { } process, Supervision: { } supervision })
        {
            await Task.WhenAny(container.Launched, supervision);
            process.Signal(SIGKILL);
            await supervision;
        }

        await supervisor.Shims.DismissAsync(container);
        await supervisor.Shims.ForgetRunAsync(container);
        if (container.Delivery is { } delivery)
        {
            await delivery.FinishAsync();
            await delivery.DisposeAsync();
        }
    }
}
