using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Volumes;
using SwarmNet.Engine.Volumes.Plugins;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Runs containers by an OCI runtime (crun or runc): overlayfs root, cgroup limits, output in log files. Containers outlive this object and its process; the next one
/// over the same folders takes them up. One process per state folder.
/// </summary>
/// <remarks>
/// A container with an owner gets its network from that (<see cref="IOwnedContainers.ConnectAsync"/>) and is started by nobody else.
/// Standalone containers join the networks that they ask for, and their restart policies apply.
/// </remarks>
public sealed partial class ContainerEngine : IContainerEngine, IOwnedContainers, IVolumeSparing, IAsyncDisposable
{
    private readonly string _cgroupParent;
    private readonly ImageStore _images;
    private readonly StoreOwnership _ownership;
    private readonly ImagePuller? _puller;
    private readonly ContainerTable _containers = new();
    private readonly ContainerMaker _maker;
    private readonly ContainerExecs _execs;
    private readonly ContainerSupervisor _supervisor;
    private readonly ContainerNetworking _networking;
    private readonly ContainerRemoval _removal;
    private readonly ContainerStops _stops;
    private readonly ContainerLifecycle _lifecycle;
    private readonly ContainerFileAccess _files;
    private readonly PluginMounts _plugins;
    private readonly List<string> _leftovers = [];
    private readonly List<string> _unreadable = [];
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Takes up the containers that run.</summary>
    /// <param name="options">Folders and limits.</param>
    /// <param name="images">Images of this host; its <c>IsInUse</c> is set to this engine's containers.</param>
    /// <param name="puller">Gets images that are not here; there are no others when null.</param>
    /// <param name="networks">For standalone containers; only the host's network and none when null.</param>
    /// <param name="time">Clock; the system's when null.</param>
    /// <param name="logger">Logger; none when null.</param>
    /// <exception cref="ContainerException">Another process has an engine on the state folder.</exception>
    public ContainerEngine(
        ContainerEngineOptions options,
        ImageStore images,
        ImagePuller? puller = null,
        IContainerNetworks? networks = null,
        TimeProvider? time = null,
        ILogger<ContainerEngine>? logger = null)
    {
        HelperProcess.ExitIfUnhandled();
        (_cgroupParent, _images, _puller) = (options.CgroupParent, images, puller);
        var (clock, log) = (time ?? TimeProvider.System, (ILogger?)logger ?? NullLogger.Instance);
        Volumes = new VolumeStore(Path.Combine(options.StateFolder, "volumes"), clock, log);

        var runtime = new OciRuntimes(options);
        PluginVolumes = new PluginVolumes(options, Volumes, _containers, puller, clock, log, _stopping.Token);
        _plugins = new(PluginVolumes, _containers, _stopping.Token);
        var volumes = new ContainerVolumes(Volumes, _plugins, _containers, log);
        _maker = new(options, images, Volumes, PluginVolumes, _containers, runtime, clock);
        _execs = new(options, runtime, _maker);
        _supervisor = new(options, _containers, images, volumes, runtime, _execs, clock, log);
        _networking = new(_containers, _maker, networks ?? new PlainNetworks(options.RunFolder));
        _removal = new(_containers, volumes, _networking, _supervisor, clock, log);
        _stops = new(options, _maker, _containers, volumes, _supervisor, _removal, clock);
        _lifecycle = new(_maker, _containers, volumes, _networking, _supervisor, _removal, _stops, clock, log, _stopping.Token);
        _files = new(_containers, images, _maker, volumes, _supervisor);
        KeptLayers = new(_containers);
        foreach (var folder in new[] { _maker.Folder, options.RunFolder, OciRuntime.RootFolder(options) })
        {
            Directory.CreateDirectory(folder);
        }

        _ownership = new StoreOwnership(_maker.Folder);
        if (!_ownership.TryAcquire())
        {
            throw new ContainerException(
                $"another process runs the containers in {_maker.Folder}: stop that one, or use another folder", ContainerError.Conflict);
        }

        images.IsInUse = id => _containers.All.Any(c => c.File.ImageId == id);
        foreach (var folder in Directory.GetDirectories(_maker.Folder))
        {
            if (ContainerRemoval.IsLeftover(folder))
            {
                _leftovers.Add(folder);
            }
            else if (Container.Open(folder, log) is { } container)
            {
                _containers.Add(container);
                volumes.Adopt(container);
            }
            else
            {
                _unreadable.Add(folder);
            }
        }

        _removal.Orphans.AddRange(_unreadable.Select(_supervisor.OpenOrphan).OfType<Container>());
        if (_unreadable.Count > 0)
        {
            // Only the record says what a container uses, so it may be anything that is here now.
            var present = images.List().Select(image => image.Id).Concat(Volumes.List().Select(volume => volume.Name)).ToHashSet();
            images.IsProtected = Volumes.MayBeInUse = name => present.Contains(name) && _unreadable.Exists(StoredPath.IsFolder);
        }

        // Only now: one that has ended must not take a volume from one that is not read yet.
        foreach (var container in _containers.All.Concat(_removal.Orphans))
        {
            _supervisor.Adopt(container);
            _ = _lifecycle.FollowEndAsync(container);
            if (container.Process is null)
            {
                volumes.Release(container);
            }
        }

        foreach (var warning in HostConfinement.Current.Warnings())
        {
            LogUnconfined(log, warning);
        }
    }

    /// <summary>Something happened to a container. Handlers must not block.</summary>
    public event Action<ContainerEvent>? Happened { add => _containers.Happened += value; remove => _containers.Happened -= value; }

    /// <summary>The volumes of this host.</summary>
    public VolumeStore Volumes { get; }

    /// <summary>The volumes of this host's volume plugins.</summary>
    public PluginVolumes PluginVolumes { get; }

    /// <summary>Folders of containers whose records could not be read. They are kept until an operator repairs or deletes them.</summary>
    public IReadOnlyList<string> UnreadableFolders => _unreadable.FindAll(Directory.Exists);

    internal KeptLayers KeptLayers { get; }

    /// <inheritdoc />
    public Task Changed => _containers.Changed;

    /// <summary>
    /// To be called once, when what containers need is there: finishes interrupted removals, stops containers without a readable
    /// record, and starts standalone ones whose policy says so.
    /// </summary>
    public async Task ResumeAsync(CancellationToken cancellationToken)
    {
        PluginVolumes.Managed.Resume();
        PluginVolumes.Releases.Resume();
        await _removal.RemoveLeftoversAsync(_leftovers, cancellationToken);
        foreach (var container in _containers.All.Where(c => c.Process is null && PluginMounts.Of(c).Any()))
        {
            // Not awaited: a plugin that hangs must not keep the daemon from starting.
            _ = ReleaseAsync(container);
        }

        await _lifecycle.ResumeAsync(cancellationToken);

        async Task ReleaseAsync(Container container)
        {
            using var held = await ContainerTurn.TakeAsync(container, CancellationToken.None);
            await (container.Process is null ? _plugins.ReleaseAsync(container) : Task.CompletedTask);
        }
    }

    /// <inheritdoc />
    public IReadOnlyList<ContainerRecord> List() => [.. _containers.All.Select(c => c.Record()).OrderByDescending(c => c.Created)];

    /// <inheritdoc />
    public ContainerRecord? OwnedBy(string owner) => _containers.All.FirstOrDefault(c => c.Owner == owner)?.Record();

    /// <inheritdoc />
    public ContainerRecord? Find(string id) => _containers.All.FirstOrDefault(c => c.Id == id)?.Record();

    /// <inheritdoc />
    public Task<ContainerRecord> CreateAsync(ContainerConfig config, CancellationToken cancellationToken) =>
        CreateAsync(config, _images.Inspect(config.Spec.Image).Id, cancellationToken);

    /// <inheritdoc />
    public async Task<string> EnsureImageAsync(string name, string registryAuth, PullPolicy policy, CancellationToken cancellationToken) =>
        (_puller is null ? _images.Inspect(name) : await _puller.EnsureAsync(name, registryAuth, policy, cancellationToken)).Id;

    /// <inheritdoc />
    public async Task<ContainerRecord> CreateAsync(ContainerConfig config, string image, CancellationToken cancellationToken)
    {
        await _plugins.DiscoverAsync(config, cancellationToken);
        var container = await Task.Run(() => _maker.Make(config, _images.Inspect(image), _removal.Delete), cancellationToken);
        using var turn = container.Turn;
        try
        {
            await _plugins.CreateAsync(container, cancellationToken);
        }
        catch
        {
            await _plugins.RemoveAnonymousAsync(container);
            _removal.Delete(container);
            throw;
        }

        _containers.Publish("create", container);
        return container.Record();
    }

    /// <inheritdoc />
    public Task ConnectAsync(string id, Sandbox sandbox, CancellationToken cancellationToken) =>
        Task.Run(() => _maker.Connect(_containers.Get(id), sandbox), cancellationToken);

    /// <inheritdoc />
    public void Rename(string id, string name) => RenameAsync(id, name).GetAwaiter().GetResult();

    /// <inheritdoc />
    public async Task RenameAsync(string id, string name)
    {
        var container = _containers.Get(id);
        string old;
        using (await container.HoldAsync(CancellationToken.None))
        {
            old = container.File.Config.Name;
            if (name == old)
            {
                throw new ContainerException("Renaming a container with the same name as its current name");
            }

            _containers.Rename(container, name);
            _containers.Publish("rename", container, "oldName", "/" + old);
        }

        await _networking.FollowRenameAsync(container, old, name);
    }

    /// <inheritdoc />
    public async Task RemoveAsync(string id, bool force, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        await KeptLayers.PassOnAsync(container, cancellationToken);
        await _stops.RemoveAsync(container, force, withVolumes: true, cancellationToken);
    }

    /// <inheritdoc />
    public async Task RemoveAsync(string id, bool force, bool withVolumes, CancellationToken cancellationToken)
    {
        if (!await _stops.RemoveAsync(_containers.Get(id), force, withVolumes, cancellationToken))
        {
            throw ContainerException.NoSuch(id);
        }
    }

    Task IVolumeSparing.RemoveWithoutVolumesAsync(string id, CancellationToken cancellationToken) =>
        _stops.RemoveAsync(_containers.Get(id), force: true, withVolumes: false, cancellationToken);

    /// <inheritdoc cref="ContainerLifecycle.StartShimAsync"/>
    internal Task StartShimAsync(string id, CancellationToken cancellationToken) =>
        _lifecycle.StartShimAsync(_containers.Get(id), cancellationToken);

    /// <inheritdoc cref="EarlyShims.CanCreateAhead"/>
    internal bool CanCreateAhead(string id) => _supervisor.Shims.CanCreateAhead(_containers.Get(id));

    /// <inheritdoc cref="ContainerLifecycle.BeginCreationAsync"/>
    internal Task<Task> BeginCreationAsync(string id, string networkNamespace, CancellationToken cancellationToken) =>
        _lifecycle.BeginCreationAsync(_containers.Get(id), networkNamespace, cancellationToken);

    /// <summary>The file tree of a container's image.</summary>
    internal LayerView ImageTreeOf(string id) => _maker.ViewOf(_containers.Get(id));

    /// <inheritdoc />
    public async Task UpdateAsync(
        string id, ResourceRequirements? resources, Func<HostOptions, HostOptions> change, CancellationToken cancellationToken) =>
        await _lifecycle.UpdateAsync(_containers.Get(id), resources, change, cancellationToken);

    /// <inheritdoc />
    public async Task StartAsync(string id, CancellationToken cancellationToken) =>
        await _lifecycle.StartAsync(_containers.Get(id), cancellationToken);

    /// <inheritdoc />
    public async Task<bool> TryStartAsync(string id, CancellationToken cancellationToken) =>
        await _lifecycle.StartAsync(_containers.Get(id), cancellationToken) switch
        {
            ContainerState.Paused => throw ContainerException.Paused(),
            var before => before != ContainerState.Running,
        };

    /// <inheritdoc />
    public async Task StopAsync(string id, TimeSpan? grace, CancellationToken cancellationToken) =>
        await StopAsync(id, null, grace, cancellationToken);

    /// <inheritdoc />
    public async Task StopAsync(string id, int? signal, TimeSpan? grace, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        try
        {
            await _stops.StopAsync(container, signal, grace, cancellationToken);
        }
        catch (ContainerException) when (container.Removal.Task.IsCompleted)
        {
            // An earlier operation has removed it, so it is stopped.
        }
    }

    /// <inheritdoc />
    public async Task<bool> TryStopAsync(string id, int? signal, TimeSpan? grace, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        var hasStopped = await _stops.StopAsync(container, signal, grace, cancellationToken);
        ContainerStops.RequireRecorded(container);
        return hasStopped;
    }

    /// <inheritdoc />
    public async Task RestartAsync(string id, int? signal, TimeSpan? grace, CancellationToken cancellationToken) =>
        await _lifecycle.RestartAsync(_containers.Get(id), signal, grace).WaitAsync(cancellationToken);

    /// <summary>Records that a container has lost its address on a network of the swarm.</summary>
    public void ForgetLease(string id, string leaseId) => _containers.All.FirstOrDefault(c => c.Id == id)?.Note(
        file => file with { Endpoints = [.. file.Endpoints.Select(end => end.Lease?.Id == leaseId ? end.Revoked() : end)] });

    /// <inheritdoc />
    public void Kill(string id, int signal) => _stops.Kill(_containers.Get(id), signal);

    /// <inheritdoc />
    public async Task<bool> TryKillAsync(string id, int signal, CancellationToken cancellationToken) =>
        await _stops.KillAsync(_containers.Get(id), signal, cancellationToken);

    /// <inheritdoc />
    public async Task PauseAsync(string id, bool isPaused, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        if (container.IsIdle)
        {
            throw new ContainerException($"container {id} is not running", ContainerError.Conflict);
        }

        // The runtime's command is not cancelled, because the state would then be unknown.
        using var turn = await container.HoldAsync(cancellationToken);
        await _supervisor.PauseAsync(container, isPaused, CancellationToken.None);
    }

    /// <inheritdoc />
    public Task ConnectAsync(string id, string network, EndpointRequest request, CancellationToken cancellationToken) =>
        _networking.ConnectAsync(id, network, request, cancellationToken);

    /// <inheritdoc />
    public Task DisconnectAsync(string id, string network, CancellationToken cancellationToken) =>
        _networking.DisconnectAsync(id, network, cancellationToken);

    /// <inheritdoc />
    public Task UnlinkAsync(string id, string alias, CancellationToken cancellationToken) =>
        _networking.UnlinkAsync(id, alias, cancellationToken);

    /// <inheritdoc />
    public Task<ContainerFiles> OpenFilesAsync(string id, FileAccess access, CancellationToken cancellationToken) =>
        _files.OpenFilesAsync(id, access, cancellationToken);

    /// <inheritdoc />
    public Task<IReadOnlyList<ContainerChange>> ListChangesAsync(string id, CancellationToken cancellationToken) =>
        _files.ListChangesAsync(id, cancellationToken);

    /// <inheritdoc />
    public Task<ImageRecord> CommitAsync(string id, CommitRequest request, CancellationToken cancellationToken) =>
        _files.CommitAsync(id, request, cancellationToken);

    /// <inheritdoc />
    public async Task<IReadOnlyList<IReadOnlyList<string>>> ListProcessesAsync(
        string id, IReadOnlyList<string> arguments, CancellationToken cancellationToken) =>
        await ContainerExecs.ListProcessesAsync(_containers.Get(id), arguments, cancellationToken);

    /// <inheritdoc />
    public void CheckExec(string id, ExecRequest request) => _ = ContainerExecs.RequestedUser(request, _containers.Get(id));

    /// <inheritdoc />
    public async Task<IAttachedProcess> StartExecAsync(string id, ExecRequest request, CancellationToken cancellationToken) =>
        await _execs.StartAsync(_containers.Get(id), request, cancellationToken);

    /// <inheritdoc />
    public async Task<(int ExitCode, string Output)> RunAsync(string id, ExecRequest request, CancellationToken cancellationToken) =>
        await _execs.RunAsync(_containers.Get(id), request, cancellationToken);

    /// <inheritdoc />
    public async Task<bool> WaitUntilHealthyAsync(string id, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        await Task.WhenAny(container.Launched).WaitAsync(cancellationToken);
        while (container is { Health: { } health, Supervision: { } supervision })
        {
            await Task.WhenAny(health.Healthy, health.Unhealthy, supervision).WaitAsync(cancellationToken);
            await (container.Restarting?.Done ?? Task.CompletedTask).WaitAsync(cancellationToken);
            if (container.Health == health)
            {
                return !health.Unhealthy.IsCompleted;
            }
        }

        return true;
    }

    /// <inheritdoc />
    public async Task<bool> WaitUntilUnhealthyAsync(string id, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        while (container.Supervision is { } supervision)
        {
            await Task.WhenAny(supervision, container.Health?.Unhealthy ?? supervision).WaitAsync(cancellationToken);
            if (!supervision.IsCompleted)
            {
                return true;
            }

            // A requested restart is not the container's end.
            await (container.Restarting?.Done ?? Task.CompletedTask).WaitAsync(cancellationToken);
            if (container.Supervision == supervision)
            {
                break;
            }
        }

        return false;
    }

    /// <inheritdoc />
    public async Task<int> WaitAsync(string id, WaitCondition condition, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        switch (condition)
        {
            case WaitCondition.Removed:
                return await container.Removal.Task.WaitAsync(cancellationToken);
            case WaitCondition.NextExit:
                return await container.NextEnd.WaitAsync(cancellationToken);
            default:
                // A restart resets the recorded exit code.
                return container.Supervision is { IsCompleted: false } supervision ? await supervision.WaitAsync(cancellationToken)
                    : container.File.ExitCode;
        }
    }

    /// <inheritdoc />
    public IAsyncEnumerable<ContainerLogEntry> ReadLogAsync(string id, ContainerLogQuery query, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        return ContainerLogLimits.Read(container.File.Config.LogDriver).IsReadable
            ? _supervisor.LogOf(container).ReadAsync(query, cancellationToken) : throw new ContainerException("configured logging driver does not support reading");
    }

    /// <inheritdoc />
    public IAttachedProcess Attach(string id)
    {
        var container = _containers.Get(id);
        var attachment = new ContainerAttachment(container, _supervisor.LogOf(container));
        container.FirstAttach.TrySetResult();
        return attachment;
    }

    /// <inheritdoc cref="Container.FirstAttach"/>
    internal Task FirstAttachOf(string id) => _containers.Get(id).FirstAttach.Task;

    /// <inheritdoc />
    public void Resize(string id, ushort rows, ushort columns) => ContainerAttachment.Resize(_containers.Get(id), rows, columns);

    /// <inheritdoc />
    public ContainerStats? ReadStats(string id)
    {
        var container = _containers.Get(id);
        try
        {
            return container.Process is { HasEnded: false, Pid: > 0 and var pid } ? ContainerStats.Read(container.File.Cgroup, pid) : null;
        }
        catch (IOException)
        {
            return null; // it ended meanwhile
        }
    }

    /// <summary>Completes once the kernel has killed more than <paramref name="known"/> of the container's processes for memory.</summary>
    internal async Task WaitForOomKillAsync(string id, long known, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        var next = container.NextOomKill;
        if (container.File.OomKills <= known)
        {
            await next.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Lets go of everything; containers go on running.</summary>
    public async ValueTask DisposeAsync()
    {
        using var ownership = _ownership;
        await _stopping.CancelAsync();
        await PluginVolumes.Managed.CloseAsync();
        foreach (var container in _containers.All.Concat(_removal.Orphans))
        {
            await _supervisor.Shims.DismissAsync(container).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            container.Health?.Dispose();
            container.Process?.Dispose();
            if (container.Supervision is { } supervision)
            {
                await supervision.ContinueWith(static _ => { }, TaskScheduler.Default);
            }

            if (container.Delivery is { } delivery)
            {
                await delivery.DisposeAsync();
            }

            container.Log?.Dispose();
            if (container.IsUnsaved)
            {
                container.Note(static file => file);
            }
        }

        _supervisor.Dispose();
        if (_containers.All.Count == 0)
        {
            Cgroups.Remove(_cgroupParent);
        }
    }

    [LoggerMessage(4209, LogLevel.Warning, "Less protection than by default: {Warning}")]
    private static partial void LogUnconfined(ILogger logger, string warning);
}
