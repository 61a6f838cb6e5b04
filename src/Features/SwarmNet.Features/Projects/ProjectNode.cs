using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.FileSets;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Projects;

/// <summary>Gives the tasks of <c>swarm up</c> their project's files, and collects the files that this node no longer needs.</summary>
internal sealed partial class ProjectNode(NodeHost host, FileSetStore files, VolumeStore volumes, TimeProvider time) : INodePart
{
    // Nodes offer their files again after an election, which takes a moment.
    private const int FetchAttempts = 4;
    private static readonly TimeSpan s_fetchPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_collectPeriod = TimeSpan.FromMinutes(5);

    private readonly KeyedLock _merges = new();
    private ITimer? _collector;

    public FileSetStore Files => files;

    public ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network) => options with
    {
        BeforeCreate = PrepareAsync,
        LeavesVolumesAlone = task => FilledVolumes.AreAllOf(task, volumes),
        OwnHosts = OwnNames,
        BeforeStart = async (task, cancellationToken) =>
        {
            await MergeAllAsync(task, cancellationToken);
            await (options.BeforeStart?.Invoke(task, cancellationToken) ?? Task.CompletedTask);
        },
    };

    public Task StartAsync()
    {
        _collector = time.CreateTimer(_ => Collect(), null, s_collectPeriod, s_collectPeriod);
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => _collector?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Fetches the task's files, and adds its read-only mounts.</summary>
    public async Task<ContainerConfig> PrepareAsync(SwarmTask task, ContainerConfig config, CancellationToken cancellationToken)
    {
        foreach (var (target, set) in FileSetLabel.Of(task).Where(entry => entry.Key.StartsWith('/')))
        {
            await FetchAsync(task, set, target, cancellationToken);
            var source = files.ContentOf(set);
            config.Spec.Mounts.Add(new Mount { Type = Mount.Types.MountType.Bind, Source = source, Target = target, Readonly = true });
        }

        // The task that this one replaces may still run and write, so a change waits for the start if it can.
        foreach (var place in PlacesOf(task))
        {
            await MergeAsync(task, place, isStarting: false, cancellationToken);
        }

        return config;
    }

    public async Task MergeAllAsync(SwarmTask task, CancellationToken cancellationToken)
    {
        foreach (var place in PlacesOf(task))
        {
            await MergeAsync(task, place, isStarting: true, cancellationToken);
        }
    }

    /// <summary>Gets the files from another node, unless they are here. A manager needs no task's ID for that.</summary>
    /// <exception cref="ImageException">No node has delivered them.</exception>
    public async Task FetchAsync(FileSet set, string taskId, CancellationToken cancellationToken)
    {
        for (var attempt = 1; !files.Has(set); attempt++)
        {
            try
            {
                await files.Fetch!(set, taskId, cancellationToken);
            }
            catch (ImageException) when (attempt < FetchAttempts)
            {
                await Task.Delay(s_fetchPause, time, cancellationToken);
            }
        }
    }

    /// <summary>
    /// Under Compose, a container finds its own address under its names from the start. Servers bind to such a name and health checks
    /// connect to it, whereas a service's name leads to the VIP. A name of its <c>extra_hosts</c> has only the address that is stated.
    /// </summary>
    private static IEnumerable<string> OwnNames(SwarmTask task) =>
        from network in task.Networks
        where KnownLabels.ProjectGroup.TextIn(task.ServiceAnnotations?.Labels) is not null && network.Aliases.Count > 0
        let first = task.Slot > 1 ? ReplicaNames.FirstAmong(network.Aliases) : null
        let names = network.Aliases.Select(alias => alias == first ? ReplicaNames.Numbered(alias, task.Slot) : alias)
            .Except(task.Spec.Container.Hosts.SelectMany(line => line.Split(' ').Skip(1)), StringComparer.OrdinalIgnoreCase)
        from address in network.Addresses.Take(1)
        select $"{address.Split('/')[0]} {string.Join(' ', names)}";

    /// <summary>Only a volume that the task mounts is written to, because that is what the deploying role was allowed.</summary>
    private static IEnumerable<Place> PlacesOf(SwarmTask task) =>
        from entry in FileSetLabel.Of(task)
        let mounts = task.Spec.Container.Mounts.Where(mount => mount.Type == Mount.Types.MountType.Volume && mount.Source == entry.Key)
        where mounts.Any()
        select new Place(entry.Key, entry.Value, [.. mounts]);

    private async Task FetchAsync(SwarmTask task, FileSet set, string purpose, CancellationToken cancellationToken)
    {
        try
        {
            await FetchAsync(set, task.Id, cancellationToken);
        }
        catch (ImageException e)
        {
            throw new TaskException($"the project's files for {purpose} did not arrive: {e.Message}; swarm up sends them again", inner: e);
        }
    }

    private async Task MergeAsync(SwarmTask task, Place place, bool isStarting, CancellationToken cancellationToken)
    {
        using var turn = await _merges.EnterAsync(place.Volume, cancellationToken);

        // All one-off commands share an entry in the volume's state, which would otherwise grow with each.
        var service = KnownLabels.OneOffOf.TextIn(task.ServiceAnnotations?.Labels) is null ? Wording.ServiceOf(task) : "one-off commands";
        try
        {
            volumes.Users.Hold(place, [place.Volume], isTask: true);
            var labels = place.Mounts[0].VolumeOptions?.Labels.ToDictionary() ?? [];
            using var folder = new PlaceFolder(volumes.Ensure(place.Volume, labels, "", fill: null).Path);
            var update = new PlaceUpdate(folder, place.Volume, service, place.Files, host.Loggers.CreateLogger<ProjectNode>());
            if (update.IsDue())
            {
                await FetchAsync(task, place.Files, place.Path, cancellationToken);
                if (isStarting || !place.Subpaths.All(folder.Has))
                {
                    await Task.Run(() => update.Run(files), CancellationToken.None);
                }
            }

            place.Subpaths.ForEach(folder.Ensure);
        }
        catch (MergeConflictException conflict)
        {
            var paths = Wording.Names(conflict.Paths.Select(path => Wording.Plain(FileManifests.Join(place.Path, path))));
            throw new TaskException($"both the project and a task have changed {paths}, so the task's version stays: "
                + "undo the project's change, or roll the stack back", inner: conflict);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or ContainerException)
        {
            throw new TaskException($"the project's files cannot be written to volume {place.Volume}: {e.Message}", inner: e);
        }
        finally
        {
            volumes.Users.Release(place);
        }
    }

    private void Collect()
    {
        try
        {
            files.Collect(host.Containers.List().SelectMany(one => one.MountPoints).Select(mount => mount.Source).ToHashSet());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotCollected(host.Loggers.CreateLogger<ProjectNode>(), e.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Unused files of projects cannot be removed, which is tried again later: {Error}")]
    private static partial void LogNotCollected(ILogger logger, string error);

    /// <summary>The volume of a writable path, with the files that it is to have and the task's mounts of it.</summary>
    private sealed record Place(string Volume, FileSet Files, List<Mount> Mounts)
    {
        public string Path => ProjectVolumeNames.PathOf(Files.Stack, Volume) ?? Volume;

        public List<string> Subpaths => Mounts.ConvertAll(mount => mount.VolumeOptions?.Subpath ?? "").FindAll(path => path.Length > 0);
    }
}
