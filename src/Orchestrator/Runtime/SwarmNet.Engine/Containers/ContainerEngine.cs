using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Engine.Containers.Receivers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Volumes;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Runs containers by an OCI runtime (crun or runc): overlayfs root, cgroup limits, output in log files. Containers outlive this object and its process; the next one
/// over the same folders takes them up. One process per state folder.
/// </summary>
/// <remarks>
/// A container with an owner gets its network from that (<see cref="IOwnedContainers.ConnectAsync"/>) and is started by nobody else. Those of people are on the networks that they ask for, and
/// their restart policies hold.
/// </remarks>
public sealed partial class ContainerEngine : IContainerEngine, IOwnedContainers, IAsyncDisposable
{
    private readonly ContainerEngineOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ImageStore _images;
    private readonly ImagePuller? _puller;
    private readonly IContainerNetworks _networks;
    private readonly ContainerTable _containers = new();
    private readonly ContainerMaker _maker;
    private readonly MemoryVolumes _memoryVolumes;
    private readonly EventThread _events = new();
    private readonly List<Container> _nameless = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly string _bootId = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();
    private OciRuntime? _runtime;

    /// <summary>Takes up the containers that run.</summary>
    /// <param name="options">Folders and limits.</param>
    /// <param name="images">Images of this host; its <c>IsInUse</c> is set to this engine's containers.</param>
    /// <param name="puller">Gets images that are not here; there are no others when null.</param>
    /// <param name="networks">For containers of people; only the host's network and none when null.</param>
    /// <param name="time">Clock; the system's when null.</param>
    /// <param name="logger">Logger; none when null.</param>
    public ContainerEngine(
        ContainerEngineOptions options,
        ImageStore images,
        ImagePuller? puller = null,
        IContainerNetworks? networks = null,
        TimeProvider? time = null,
        ILogger<ContainerEngine>? logger = null)
    {
        (_options, _images, _puller, _time, _logger) = (options, images, puller, time ?? TimeProvider.System, (ILogger?)logger ?? NullLogger.Instance);
        _networks = networks ?? new PlainNetworks(options.RunFolder);
        Volumes = new VolumeStore(Path.Combine(options.StateFolder, "volumes"), _time, _logger);
        _memoryVolumes = new MemoryVolumes(Volumes);
        _maker = new ContainerMaker(options, images, Volumes, _containers, () => Runtime().Features(), _time);
        foreach (var folder in new[] { _maker.Folder, options.RunFolder, OciRuntime.RootFolder(options) })
        {
            Directory.CreateDirectory(folder);
        }

        images.IsInUse = id => _containers.All.Any(c => c.File.ImageId == id);
        foreach (var folder in Directory.GetDirectories(_maker.Folder))
        {
            if (Container.Open(folder, _logger) is { } container)
            {
                _containers.Add("", () => container);
                _memoryVolumes.Adopt(container, container.File.MountPoints);
            }
            else if (Nameless(folder) is { } lost)
            {
                _nameless.Add(lost);
            }
        }

        // Only now: one that has ended must not take a volume from one that is not read yet.
        foreach (var container in _containers.All.Concat(_nameless))
        {
            TakeUp(container);
            if (container.Process is null)
            {
                TryRemove(() => _memoryVolumes.Release(container));
            }
        }

        foreach (var warning in HostConfinement.Current.Warnings())
        {
            LogUnconfined(warning);
        }
    }

    /// <summary>Something happened to a container. Handlers must not block.</summary>
    public event Action<ContainerEvent>? Happened;

    /// <summary>The volumes of this host.</summary>
    public VolumeStore Volumes { get; }

    /// <inheritdoc />
    public Task Changed => _containers.Changed;

    /// <summary>
    /// To be called once, when what containers need is there: removes what is left of those of which nothing is known any more, and starts those of people whose policy
    /// says so.
    /// </summary>
    public async Task ResumeAsync(CancellationToken cancellationToken)
    {
        await StartupCleanup.WaitAsync(_nameless.Select(lost => (lost.Id, DeleteAsync(lost))), _time, _logger, cancellationToken);
        _nameless.RemoveAll(lost => lost.Removal.Task.IsCompleted);
        TryRemove(_memoryVolumes.UnmountUnused);
        var known = _containers.All.Concat(_nameless).Select(c => c.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var folder in Directory.GetDirectories(_maker.Folder).Where(f => !known.Contains(Path.GetFileName(f))))
        {
            TryRemove(() => FileTree.Remove(folder));
        }

        foreach (var volume in Volumes.List().Where(v => v.ContainerId.Length > 0 && !known.Contains(v.ContainerId)))
        {
            RemoveUnlessShared(volume);
        }

        await ResumePeoplesAsync(cancellationToken);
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
        _ = Runtime();
        var container = await Task.Run(() => _maker.Make(config, _images.Inspect(image), Delete), cancellationToken);
        Tell("create", container);
        return container.Record();
    }

    /// <inheritdoc />
    public Task ConnectAsync(string id, Sandbox sandbox, CancellationToken cancellationToken) =>
        Task.Run(() => ContainerMaker.Connect(_containers.Get(id), sandbox), cancellationToken);

    /// <inheritdoc />
    public void Rename(string id, string name)
    {
        var container = _containers.Get(id);
        var old = container.File.Config.Name;
        _containers.Rename(container, name);
        Tell("rename", container, "oldName", "/" + old);
    }

    /// <inheritdoc />
    public async Task UpdateAsync(string id, ResourceRequirements? resources, Func<HostOptions, HostOptions> change, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        await container.Gate.WaitAsync(cancellationToken);
        var before = container.File.Config;
        try
        {
            container.Change(file => file with { Config = file.Config with { Resources = resources ?? file.Config.Resources, Host = change(file.Config.Host) } });
            _maker.Remake(container);
            if (container.IsRunning)
            {
                await ApplyLimitsAsync(container, cancellationToken);
            }
        }
        catch
        {
            container.Change(file => file with { Config = before });
            throw;
        }
        finally
        {
            container.Gate.Release();
        }

        Tell("update", container);
    }

    /// <inheritdoc />
    public Task RemoveAsync(string id, bool force, CancellationToken cancellationToken) => RemoveAsync(id, force, withVolumes: true, cancellationToken);

    /// <inheritdoc />
    public async Task RemoveAsync(string id, bool force, bool withVolumes, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        if (!force && container.Record() is { State: ContainerState.Running or ContainerState.Paused or ContainerState.Restarting } running)
        {
            throw new ContainerException(
                $"cannot remove container \"/{running.Name}\": container is {running.State.ToString().ToLowerInvariant()}: stop the container before removing or force remove",
                ContainerError.Conflict);
        }

        if (!withVolumes)
        {
            Volumes.List().Where(volume => volume.ContainerId == container.Id).ToList().ForEach(volume => Volumes.Keep(volume.Name));
        }

        container.Restarting?.Cancel();
        Signal(container, SIGKILL);
        await container.HoldForRemovalAsync(cancellationToken);
        try
        {
            if (_containers.All.Contains(container))
            {
                await DeleteAsync(container);
            }
        }
        finally
        {
            container.Gate.Release();
        }
    }

    /// <summary>Lets go of everything; containers go on running.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        foreach (var container in _containers.All.Concat(_nameless))
        {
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
        }

        _events.Dispose();
        if (_containers.All.Count == 0)
        {
            Cgroups.Remove(_options.CgroupParent);
        }
    }

    /// <summary>Tells who listens.</summary>
    private void Tell(string action, Container container, string detail = "", string value = "") =>
        Happened?.Invoke(new ContainerEvent(action, container.Record(), detail.Length == 0 ? null : KeyValuePair.Create(detail, value)));

    private OciRuntime Runtime() => _runtime ??= OciRuntime.Find(_options);

    private ContainerLog LogOf(Container container)
    {
        lock (container)
        {
            if (container.Log is null)
            {
                var options = ContainerLogLimits.Read(container.File.Config.LogDriver);
                container.Log = new ContainerLog(container, ContainerLogLimits.Of(options), _time);
                if (options.HasReceiver)
                {
                    var source = LogSource.Of(container.Record(), options, _options.Hostname ?? Environment.MachineName);
                    container.Delivery = new LogDelivery(container.Log, Path.Combine(container.LogFolder, "delivered"), options, source, _time, _logger);
                }
            }

            return container.Log;
        }
    }

    /// <summary>What was started where nothing says any more what it is. Null where nothing was started.</summary>
    private Container? Nameless(string folder)
    {
        var id = Path.GetFileName(folder);
        return !File.Exists(Path.Combine(folder, "io", "shim")) ? null : new Container(folder, new ContainerFile
        {
            Id = id,
            Config = new ContainerConfig { Spec = new ContainerSpec(), Owner = "nobody" },
            ImageId = "",
            Created = _time.GetUtcNow(),
            StartedAt = _time.GetUtcNow(),
            BootId = _bootId,
            Cgroup = Cgroups.PathOf(_options.CgroupParent, id),

            // The script's lock is a folder.
            IsFromFormat1 = Directory.Exists(Path.Combine(folder, "io", "lock")),
        });
    }

    /// <summary>Kills and removes the container with its folder, cgroups, network and anonymous volumes.</summary>
    private async Task DeleteAsync(Container container)
    {
        if (container is { Process: { HasEnded: false } process, Supervision: { } supervision })
        {
            process.Signal(SIGKILL);
            await supervision;
        }

        await ForgetRunAsync(container);
        if (container.Delivery is { } delivery)
        {
            await delivery.FinishAsync();
            await delivery.DisposeAsync();
        }

        if (container.Owner.Length == 0)
        {
            await _networks.LeaveAsync(container.Id, CancellationToken.None);
        }

        await Task.Run(() => Delete(container));
    }

    private void Delete(Container container)
    {
        container.IsLeaving = true;
        container.Dispose();
        Cgroups.RemoveOf(container.File.Cgroup);
        TryRemove(() => FileTree.Remove(container.Folder));
        foreach (var volume in Volumes.List().Where(v => v.ContainerId == container.Id))
        {
            RemoveUnlessShared(volume);
        }

        _containers.Remove(container.Id);
        container.Removal.TrySetResult(container.File.ExitCode);
        Tell("destroy", container);
    }

    private void RemoveUnlessShared(VolumeRecord volume) => TryRemove(() =>
    {
        if (!Volumes.TryRemove(volume.Name, () => _containers.All.Any(other => other.Id != volume.ContainerId && other.File.MountPoints.Any(mount => mount.Volume == volume.Name))))
        {
            Volumes.Keep(volume.Name);
        }
    });

    /// <summary>What cannot be removed stays, and is tried again when the engine starts: no container keeps its host from working by what it leaves behind.</summary>
    private void TryRemove(Action remove)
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

    [LoggerMessage(4209, LogLevel.Warning, "Less protection than by default: {Warning}")]
    private partial void LogUnconfined(string warning);

    [LoggerMessage(4208, LogLevel.Error, "What a container left behind cannot all be removed, which is tried again at the next start: {Error}")]
    private partial void LogNotRemoved(string error);
}
