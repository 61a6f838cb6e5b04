using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Engine.Containers.Receivers;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>Launches or adopts a container's shim, watches its output and health, and records its exit.</summary>
internal sealed partial class ContainerSupervisor(
    ContainerEngineOptions options,
    ContainerTable containers,
    ImageStore images,
    ContainerVolumes volumes,
    OciRuntimes runtimes,
    ContainerExecs execs,
    TimeProvider time,
    ILogger logger) : IDisposable
{
    private readonly EventThread _events = new();
    private readonly OomWatch _oom = new(containers, time);
    private readonly Lock _loading = new();

    // The SIGKILL at the end of a grace period takes no turn, so it can meet a pause.
    private readonly Lock _freezing = new();
    private bool _hasLoadedAppArmor;

    public static string BootId { get; } = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();

    public EarlyShims Shims => field ??= new(options, images, runtimes, _events);

    /// <inheritdoc cref="EarlyShims.BeginCreationAsync"/>
    public Task<Task> BeginCreationAsync(Container container, JsonObject bundle)
    {
        LoadAppArmor(container);
        return Shims.BeginCreationAsync(container, bundle, reason => LogWithoutScope(container.Id, reason));
    }

    public void Launch(Container container, PolicyStart? byPolicy)
    {
        LoadAppArmor(container);
        volumes.Hold(container, container);
        var log = LogOf(container);
        if (container.File.FinishedAt is not null)
        {
            // Not what a start left that never ended: its shim may be about to begin.
            container.EmptyIo();
        }

        volumes.Admit(container);
        log.BeginRun();
        container.Change(file => file with
        {
            PreviousStartedAt = file.RanAt,
            PreviousFinishedAt = file.EndedAt,
            IsStartRefused = false,
            StartedAt = time.GetUtcNow(),
            FinishedAt = null,
            BootId = BootId,
            ExitCode = 0,
            Error = "",
            IsOutOfMemory = false,
            WasBelowMemoryLimit = false,
            OomKills = 0,
            IsStopped = false,
            Restarts = byPolicy?.Restarts ?? 0,
            RestartDelay = byPolicy?.Delay,
        });
        container.IsPaused = false;
        var file = container.File;
        if (file.Config is { Host.AutoRemove: true, Owner: "" })
        {
            OverlayRoot.MarkVolatile(container.Folder);
        }

        if (file.Config.Owner.Length > 0 && Protocol.NetworkSharing.IsOwner(file.Config.Spec))
        {
            File.WriteAllBytes(Path.Combine(container.Folder, ShimOrder.SharesNetworkName), []);
        }

        var probesEarly = ProbesEarly(container);
        var shim = Shims.Start(container);
        _ = container.TakeShim();
        var process = ContainerProcess.Start(
            container, shim, runtimes.Of(container).Path, _events, log.Notify, reason => LogWithoutScope(container.Id, reason));
        container.Process = process;
        container.Launched = AnnounceAsync(container, process, probesEarly);
        Supervise(container, process);
    }

    // At construction: a container that was started has a shim, or its exit code, or neither after the machine's restart.
    public void Adopt(Container container)
    {
        if (container.File is not { StartedAt: not null } file)
        {
            return;
        }

        var log = LogOf(container);
        if (file.FinishedAt is not null || file.BootId != BootId)
        {
            if (file.FinishedAt is null)
            {
                Record(container, ContainerProcess.ExitCode(container) ?? 255);
            }

            log.TryDrain(isLast: true);
            if (file.RanAt is not null)
            {
                // A monitor that has ended shows a stopped container as unhealthy.
                WatchHealth(container);
                container.Health?.Dispose();
            }

            return;
        }

        if (StoredPath.IsFile(Path.Combine(container.IoFolder, "shim")))
        {
            container.IsPaused = Cgroups.IsFrozen(file.Cgroup);
            Supervise(container, ContainerProcess.Adopt(container, _events, log.Notify));
            WatchHealth(container);
            log.Notify();
        }
    }

    /// <summary>A container that was started and whose record is lost; null if nothing was started there.</summary>
    public Container? OpenOrphan(string folder)
    {
        var id = Path.GetFileName(folder);
        return !StoredPath.IsFile(Path.Combine(folder, "io", "shim")) ? null : new Container(folder, new ContainerFile
        {
            Id = id,
            Config = new ContainerConfig { Spec = new ContainerSpec(), Owner = "nobody" },
            ImageId = "",
            Created = time.GetUtcNow(),
            StartedAt = time.GetUtcNow(),
            BootId = BootId,
            Cgroup = Cgroups.PathOf(options.CgroupParent, id),

            // The script's lock is a folder.
            IsFromFormat1 = StoredPath.IsFolder(Path.Combine(folder, "io", "lock")),
        })
        {
            IsOrphan = true,
        };
    }

    public ContainerLog LogOf(Container container)
    {
        lock (container)
        {
            if (container.Log is null)
            {
                var driver = ContainerLogLimits.Read(container.File.Config.LogDriver);
                var attributes =
                    new JsonObject(container.Record().LogAttributes.Select(a => KeyValuePair.Create(a.Key, (JsonNode?)a.Value)));
                container.Log = new ContainerLog(container, ContainerLogLimits.Of(driver), time)
                {
                    Attributes = attributes.Count > 0 ? attributes.ToJsonString() : "",
                };
                if (driver.HasReceiver)
                {
                    var source = LogSource.Of(container.Record(), driver, options.Hostname ?? Environment.MachineName);
                    container.Delivery = new LogDelivery(container.Log, Path.Combine(container.LogFolder, "delivered"), driver, source, time, logger);
                }
            }

            return container.Log;
        }
    }

    /// <summary>Asked before the process can write to its volumes. A standalone container keeps Docker's schedule.</summary>
    private bool ProbesEarly(Container container) => container.Owner.Length > 0 && HealthOf(container) is { HasStartInterval: false }
        && !volumes.NewVolumes.AreMountedBy(container, images.Find(container.File.ImageId)?.Config.Config?.Volumes?.Keys ?? []);

    private HealthSettings? HealthOf(Container container)
    {
        var (config, image) = (container.File.Config, images.Find(container.File.ImageId)?.Config.Config);
        var shell = config.Host.Shell.Count > 0 ? config.Host.Shell : image?.Shell is [_, ..] own ? own : null;
        return HealthSettings.Of(config.Spec.Healthcheck, image?.Healthcheck, shell, NetworkProbe.Of(config.Spec.Labels));
    }

    private void WatchHealth(Container container, bool probesEarly = false)
    {
        var probe = NetworkProbe.Of(container.File.Config.Spec.Labels);

        // A standalone container shows its health even if it has ended at once.
        if ((container.IsRunning || container.Owner.Length == 0) && HealthOf(container) is { } settings)
        {
            container.Health = new HealthMonitor(
                settings with { ProbesEarly = probesEarly },
                (command, started, cancellation) => probe?.RunAsync($"/proc/{container.Process?.Pid}/ns/net", started, cancellation)
                    ?? execs.ProbeAsync(container, command, started, cancellation),
                status => containers.Publish($"health_status: {status}", container),
                time);
        }
    }

    /// <summary>Signals the first process; false when it does not run. A paused one only gets the signal when it is thawed.</summary>
    public bool Signal(Container container, ContainerProcess? process, int signal, bool thaws)
    {
        if (process is not { HasExited: false })
        {
            return false;
        }

        // The event must precede that of the exit.
        containers.Publish("kill", container, "signal", signal.ToString(CultureInfo.InvariantCulture));
        var sharers = signal == SIGKILL ? PausedSharersOf(container) : [];
        process.Signal(signal);
        lock (_freezing)
        {
            process.IsKilled |= signal == SIGKILL;
            if (thaws && container.IsPaused && container.Process == process)
            {
                Thaw(container);
            }
        }

        sharers.ForEach(Thaw);
        return true;
    }

    /// <summary>The caller has the turn.</summary>
    public async Task PauseAsync(Container container, bool isPaused, CancellationToken cancellationToken)
    {
        var id = container.Id;
        if (!container.IsRunning || container.IsPaused == isPaused)
        {
            throw new ContainerException(
                !container.IsRunning ? $"container {id} is not running" : isPaused ? $"container {id} is already paused" : $"container {id} is not paused", ContainerError.Conflict);
        }

        if (!TrySetFreezer(container, isPaused) && !await TryRunAsync(container, [isPaused ? "pause" : "resume"], cancellationToken))
        {
            throw new ContainerException($"container {id} is not running", ContainerError.Conflict);
        }

        lock (_freezing)
        {
            container.IsPaused = isPaused;
            containers.Publish(isPaused ? "pause" : "unpause", container);
            if (isPaused && container.Process!.IsKilled)
            {
                Thaw(container);
            }
        }
    }

    /// <summary>Gives a running container the limits of its bundle.</summary>
    public async Task ApplyLimitsAsync(Container container, CancellationToken cancellationToken)
    {
        var resources = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(container.Folder, "config.json"), cancellationToken))!["linux"]!["resources"]!.AsObject();
        resources.Remove("devices");
        var path = Path.Combine(container.Folder, "resources.json");
        await File.WriteAllTextAsync(path, resources.ToJsonString(), cancellationToken);
        await TryRunAsync(container, ["update", "--resources", path], cancellationToken);

        // crun 1.8 cannot lift these limits.
        var (host, cgroup) = (container.File.Config.Host, container.File.Cgroup);
        if (host.PidsLimit == 0)
        {
            Cgroups.Write(cgroup, "pids", "pids.max", "max");
        }

        if (resources["cpu"]?["quota"] is null && host.CpuQuota < 0)
        {
            Cgroups.Write(cgroup, "cpu", Cgroups.IsVersion2 ? "cpu.max" : "cpu.cfs_quota_us", Cgroups.IsVersion2 ? "max" : "-1");
        }
    }

    public void Dispose()
    {
        _oom.Dispose();
        _events.Dispose();
    }

    /// <summary>
    /// The paused containers that end with this one, because they are in its PID namespace. A process that cgroup v1 has frozen cannot
    /// exit, and the namespace's first process waits for it.
    /// </summary>
    private List<Container> PausedSharersOf(Container owner)
    {
        var paused = containers.All.Where(other => other.IsPaused && ContainerTable.IsShared(other.File.Config.Host.PidMode)).ToList();
        return paused.Count > 0 && owner.File.Config.Host.PidMode.Length == 0 && NamespaceOf(owner) is { } owned
            ? paused.FindAll(other => NamespaceOf(other) == owned)
            : [];

        static string? NamespaceOf(Container container) =>
            container.Process is { HasExited: false, Pid: > 0 and var pid } ? new FileInfo($"/proc/{pid}/ns/pid").LinkTarget : null;
    }

    /// <summary>Does what crun would, without starting it. False for another runtime, or if the processes are slow.</summary>
    private bool TrySetFreezer(Container container, bool isPaused)
    {
        const int MaxLooks = 20;
        var cgroup = container.File.Cgroup;
        if (!runtimes.Of(container).IsCrun)
        {
            return false;
        }

        if (!isPaused)
        {
            Cgroups.Thaw(cgroup);
            return !Cgroups.IsFrozen(cgroup) && container.Process is { HasExited: false };
        }

        Cgroups.Freeze(cgroup);
        for (var look = 0; look < MaxLooks; look++)
        {
            if (Cgroups.HasFrozen(cgroup))
            {
                return container.Process is { HasExited: false } || ThawAndFail();
            }

            Thread.Yield();
        }

        return ThawAndFail();

        bool ThawAndFail()
        {
            Cgroups.Thaw(cgroup);
            return false;
        }
    }

    private void Thaw(Container container)
    {
        container.IsPaused = false;
        containers.Publish("unpause", container);
        Cgroups.Thaw(container.File.Cgroup);
    }

    private void LoadAppArmor(Container container)
    {
        lock (_loading)
        {
            if (!_hasLoadedAppArmor && !container.File.Config.Host.Privileged && HostConfinement.Current.AppArmorOf(container.File.Config.Spec.Privileges) is not null)
            {
                AppArmorProfile.Load(HostConfinement.Current.AppArmorParser!);
                _hasLoadedAppArmor = true;
            }
        }
    }

    private async Task AnnounceAsync(Container container, ContainerProcess process, bool probesEarly)
    {
        await process.StartedAsync(CancellationToken.None);
        if (container.UnknownFilter is { } key && runtimes.Of(container) is var runtime)
        {
            runtime.Filters.Learn(key, Path.Combine(runtime.Root, container.Id));
        }

        containers.Publish("start", container);
        WatchHealth(container, probesEarly);
        container.TellStart();
    }

    private void Supervise(Container container, ContainerProcess process)
    {
        container.Process = process;
        container.IsFollowed = container.Owner.Length == 0;
        container.Supervision = Task.Run(() => SuperviseAsync(container, process));
    }

    private async Task<int> SuperviseAsync(Container container, ContainerProcess process)
    {
        int exitCode;
        try
        {
            exitCode = await process.Ended;
        }
        catch (OperationCanceledException)
        {
            // The engine ends; the container does not.
            return container.File.ExitCode;
        }
        catch (Exception e)
        {
            LogLost(container.Id, e.Message);
            exitCode = 255;
        }

        await container.Launched.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        container.Health?.Dispose();
        if (container.Log?.TryDrain(isLast: true) == false)
        {
            LogNotKept(container.Id);
        }

        await Shims.ForgetRunAsync(container);
        volumes.Release(container);
        await volumes.Plugins.ReleaseAsync(container);
        Record(container, exitCode);
        process.Dispose();
        Cgroups.RemoveOf(container.File.Cgroup);
        container.TellEnd();
        return container.File.ExitCode;
    }

    private void Record(Container container, int exitCode)
    {
        var failure = ContainerProcess.Failure(container) ?? "";
        if (failure.Length > 0 && exitCode is 0 or 1)
        {
            // The runtime's own code; Docker's says why.
            exitCode = RuntimeFailure.ExitCode(failure);
        }

        var isOutOfMemory = File.Exists(Path.Combine(container.IoFolder, "oom"));
        if (isOutOfMemory)
        {
            _oom.RecordEnd(container);
        }

        var isRefused = container is { Owner: "", Launched.IsFaulted: true } && failure.Length > 0;
        container.Note(file => file with
        {
            FinishedAt = time.GetUtcNow(),
            ExitCode = exitCode,
            Error = failure,
            IsOutOfMemory = isOutOfMemory,
            WasBelowMemoryLimit = isOutOfMemory && File.Exists(Path.Combine(container.IoFolder, "below-limit")),
            IsStartRefused = isRefused,
        });
        if (!isRefused)
        {
            containers.Publish("die", container, "exitCode", exitCode.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Has the runtime do something to a container that runs; false when that has ended meanwhile.</summary>
    private async Task<bool> TryRunAsync(Container container, IReadOnlyList<string> command, CancellationToken cancellationToken)
    {
        var process = container.Process;
        var (exitCode, output) = await runtimes.Of(container).RunAsync([.. command, container.Id], cancellationToken);
        if (exitCode != 0 && process is { HasExited: false, IsKilled: false })
        {
            throw new ContainerException($"OCI runtime {command[0]} failed: {output.Trim()}", ContainerError.NotStarted);
        }

        return exitCode == 0;
    }

    [LoggerMessage(4203, LogLevel.Warning, "Container {ContainerId} runs outside of systemd's scopes: {Reason}")]
    private partial void LogWithoutScope(string containerId, string reason);

    [LoggerMessage(4202, LogLevel.Error, "Container {ContainerId}: the last lines of its output could not be written to its log")]
    private partial void LogNotKept(string containerId);

    [LoggerMessage(4201, LogLevel.Error, "Container {ContainerId}: its process could not be watched: {Error}")]
    private partial void LogLost(string containerId, string error);
}
