using System.Text.Json;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers.Receivers;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>A container's folder, stored state, and what of it runs in this process.</summary>
/// <remarks><see cref="ContainerTurn"/> says who may change it.</remarks>
internal sealed partial class Container(string folder, ContainerFile file) : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode OwnerWrites = (UnixFileMode)0x1ED;

    private readonly Lock _saving = new();
    private volatile ContainerFile _file = file;
    private bool _isLeaving;
    private WaitingShim? _shim;
    private TaskCompletionSource<int> _nextEnd = NewEnd();
    private TaskCompletionSource _start = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _oomKill = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Id => _file.Id;

    public ContainerFile File => _file;

    public string Owner => _file.Config.Owner;

    /// <summary>Whether it can run again after a power cut. Only then must a change be on disk before it is answered.</summary>
    public bool OutlivesBoot => _file.Config is { Owner: "", Host.AutoRemove: false };

    public string Folder { get; } = folder;

    /// <summary>What the shim and the runtime write: process ids, exit code, raw output. Of one start; the next has an empty one.</summary>
    public string IoFolder => Path.Combine(Folder, "io");

    public string LogFolder => Path.Combine(Folder, "log");

    public string RootFolder => Path.Combine(Folder, "rootfs");

    /// <summary>Ends when its latest start has been announced, and fails when that start did.</summary>
    public Task Launched { get; set; } = Task.CompletedTask;

    /// <summary>The process in this daemon's care; null before the start and after an end in the time of another daemon.</summary>
    public ContainerProcess? Process { get; set; }

    /// <summary>Ends once the end of <see cref="Process"/> is on record, with its exit code; null while nothing was started.</summary>
    public Task<int>? Supervision { get; set; }

    /// <summary>The shim that waits to start it; null if there is none.</summary>
    public WaitingShim? Shim { get => _shim; set => _shim = value; }

    public ContainerLog? Log { get; set; }

    /// <summary>What brings its output to a receiver; null without one.</summary>
    public LogDelivery? Delivery { get; set; }

    public HealthMonitor? Health { get; set; }

    public bool IsRunning => Process is { HasEnded: false, Pid: > 0 };

    /// <summary>The key of the seccomp filter that the runtime compiles at this start; null if it compiles none that is kept.</summary>
    public string? UnknownFilter { get; set; }

    public bool IsPaused { get; set; }

    /// <summary>Ends with the <see cref="ContainerFreeze"/> that is under way.</summary>
    public Task Thawed { get; set; } = Task.CompletedTask;

    /// <summary>The further processes that the runtime is starting in it.</summary>
    public OperationCount StartingExecs { get; } = new();

    /// <summary>Its record is unreadable. <see cref="File"/> is a stand-in that must never be written over the record.</summary>
    public bool IsOrphan { get; init; }

    /// <summary>The disk has refused its latest state.</summary>
    public bool IsUnsaved { get; private set; }

    /// <summary>Its files are being removed, or are gone.</summary>
    public bool IsLeaving
    {
        get => Volatile.Read(ref _isLeaving);
        set => Volatile.Write(ref _isLeaving, value);
    }

    /// <summary>The starts and restarts that wait for their turn or have it.</summary>
    public OperationCount Starters { get; } = new();

    /// <summary>The stops, kills and removals that wait for their turn.</summary>
    public OperationCount Enders { get; } = new();

    /// <summary>It does not run, and nothing is about to start or remove it, so an operation on its process can fail at once.</summary>
    public bool IsIdle => !Starters.Any && !IsFollowed && !IsLeaving && Restarting is null && Process is null or { HasEnded: true }
        && Supervision is null or { IsCompleted: true };

    /// <summary>The restart that is under way, by its policy or on request; null without one.</summary>
    public PendingRestart? Restarting { get; set; }

    /// <summary>What its end means for its policy is still to be seen to.</summary>
    public bool IsFollowed { get; set; }

    /// <summary>What the first turn after the end of <see cref="Process"/> begins with.</summary>
    public Func<Task>? AfterEnd { get; set; }

    /// <summary>Its next start.</summary>
    public Task Start => Volatile.Read(ref _start).Task;

    /// <summary>Its next end, whenever it is started for that; the exit code.</summary>
    public Task<int> NextEnd => Volatile.Read(ref _nextEnd).Task;

    /// <summary>The next rise of <see cref="ContainerFile.OomKills"/>.</summary>
    public Task NextOomKill => Volatile.Read(ref _oomKill).Task;

    /// <summary>Completes when a client first attaches to it.</summary>
    public TaskCompletionSource FirstAttach { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Its removal; the last exit code.</summary>
    public TaskCompletionSource<int> Removal { get; } = NewEnd();

    /// <summary>The queue of <see cref="ContainerTurn"/>, which alone uses it.</summary>
    public SemaphoreSlim Gate { get; } = new(1, 1);

    /// <summary>The current turn; null between two.</summary>
    public ContainerTurn? Turn { get; set; }

    /// <summary>Makes the folder; it counts as a container from the moment its file is there.</summary>
    public static Container Create(string folder, ContainerFile file)
    {
        var container = new Container(folder, file);
        Directory.CreateDirectory(folder, OwnerOnly);
        try
        {
            foreach (var name in new[] { "upper", "work", "rootfs", "io", "log" })
            {
                Directory.CreateDirectory(Path.Combine(folder, name), OwnerWrites);
            }

            container.Change(static file => file);
            if (container.OutlivesBoot)
            {
                DurableFile.SyncFolder(Path.GetDirectoryName(folder)!);
            }

            return container;
        }
        catch
        {
            // The engine never learns of this container, so no removal would find the folder.
            RemoveUnfinished(folder);
            throw;
        }
    }

    private static void RemoveUnfinished(string folder)
    {
        try
        {
            FileTree.Remove(folder);
        }
        catch (Exception e) when (e is LinuxException or IOException)
        {
            // The caller reports the first failure, and the engine's next start removes a folder without a record.
        }
    }

    /// <summary>Reads the folder; null when its record is missing or unreadable. The record stays in place for the next attempt.</summary>
    /// <exception cref="IOException">The read has failed. That may pass, and a container without a record would be stopped.</exception>
    public static Container? Open(string folder, ILogger logger)
    {
        try
        {
            var json = System.IO.File.ReadAllBytes(Path.Combine(folder, "container.json"));
            var file = JsonSerializer.Deserialize(json, ContainerFileJson.Default.ContainerFile);
            return new Container(folder, file ?? throw new JsonException("The record is null."));
        }
        catch (Exception e) when (!StoredPath.IsFailedCall(e))
        {
            // Damaged bytes can cause any exception.
            LogUnreadable(logger, folder, e.Message);
            return null;
        }
    }

    /// <summary>Changes what is stored; nobody's change is lost.</summary>
    public void Change(Func<ContainerFile, ContainerFile> change)
    {
        lock (_saving)
        {
            var file = change(_file);
            if (!IsOrphan)
            {
                // It is synced before the rename, so a power cut leaves the old record or the new one.
                var path = Path.Combine(Folder, "container.json");
                var json = JsonSerializer.SerializeToUtf8Bytes(file, ContainerFileJson.Default.ContainerFile);
                DurableFile.WriteAside(path + ".new", json, DurableFile.Public);
                System.IO.File.Move(path + ".new", path, overwrite: true);
                if (OutlivesBoot)
                {
                    DurableFile.SyncFolder(Folder);
                }
            }

            (_file, IsUnsaved) = (file, false);
        }
    }

    /// <summary>Changes the record in memory. The next <see cref="Change"/> stores it.</summary>
    public void Stage(Func<ContainerFile, ContainerFile> change)
    {
        lock (_saving)
        {
            _file = change(_file);
        }
    }

    /// <summary>Whole or not at all for the next daemon: written beside and renamed. Not flushed, which would hold up every start: a power cut ends the container too.</summary>
    public static void Write(string path, ReadOnlySpan<byte> bytes)
    {
        try
        {
            WriteInPlace(path + ".new", bytes);
            System.IO.File.Move(path + ".new", path, overwrite: true);
        }
        catch (IOException) when (System.IO.File.Exists(path + ".new"))
        {
            System.IO.File.Delete(path + ".new");
            throw;
        }
    }

    /// <summary>
    /// Creates or overwrites a file without truncating it first. ext4 writes a truncated file to disk when it is closed, and every
    /// container's next sync would wait for that. The part that needs more room is written first, so a full disk leaves the old content.
    /// </summary>
    public static void WriteInPlace(string path, ReadOnlySpan<byte> bytes)
    {
        using var handle = System.IO.File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write);
        var length = RandomAccess.GetLength(handle);
        var overwritten = (int)Math.Min(length, bytes.Length);
        try
        {
            RandomAccess.Write(handle, bytes[overwritten..], overwritten);
            RandomAccess.Write(handle, bytes[..overwritten], fileOffset: 0);
        }
        catch (IOException)
        {
            RandomAccess.SetLength(handle, length);
            throw;
        }

        if (length > bytes.Length)
        {
            RandomAccess.SetLength(handle, bytes.Length);
        }
    }

    /// <summary>
    /// Records a fact that holds whether or not the disk has room. What cannot be stored now is stored with the next change.
    /// </summary>
    public void Note(Func<ContainerFile, ContainerFile> change)
    {
        lock (_saving)
        {
            _file = change(_file);
            try
            {
                Change(static file => file);
            }
            catch (IOException)
            {
                IsUnsaved = true;
            }
        }
    }

    /// <summary>Waits for its turn, and keeps that until the result is disposed.</summary>
    /// <exception cref="ContainerException">An earlier operation has removed the container.</exception>
    public async Task<ContainerTurn> HoldAsync(CancellationToken cancellationToken) =>
        (await ContainerTurn.TakeAsync(this, cancellationToken)).OrThrow();

    /// <summary>Ends the waiting of its restart policy. The caller has the turn.</summary>
    public async Task CancelRestartAsync()
    {
        if (Restarting is { } restart)
        {
            await restart.Cancellation.CancelAsync();
            await restart.Done;
        }
    }

    public WaitingShim? TakeShim() => Interlocked.Exchange(ref _shim, null);

    /// <summary>Makes room for what another start writes.</summary>
    public void EmptyIo()
    {
        FileTree.Remove(IoFolder);
        Directory.CreateDirectory(IoFolder, OwnerWrites);
    }

    /// <summary>Tells who waits for its next start.</summary>
    public void TellStart() => Interlocked.Exchange(ref _start, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    /// <summary>Tells who waits for its next end.</summary>
    public void TellEnd() => Interlocked.Exchange(ref _nextEnd, NewEnd()).TrySetResult(_file.ExitCode);

    public void TellOomKill() => Interlocked.Exchange(ref _oomKill, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    public ContainerRecord Record()
    {
        var (file, process) = (_file, Process);

        // Until its end is on record.
        var isRunning = process is { HasStarted: true } && (!process.HasEnded || file.FinishedAt is null);
        return new ContainerRecord
        {
            Id = file.Id,
            Config = file.Config,
            ImageId = file.ImageId,
            Command = file.Command,
            Environment = file.Environment,
            ExposedPorts = file.ExposedPorts,
            Hostname = file.Hostname,
            WorkingFolder = file.WorkingFolder,
            User = file.User,
            Labels = file.Labels,
            Created = file.Created,
            StartedAt = file.RanAt,
            FinishedAt = file.EndedAt,
            PreviousFinishedAt = file.PreviousFinishedAt,
            State = isRunning ? IsPaused ? ContainerState.Paused : ContainerState.Running
                : Restarting is not null || (IsFollowed && file.FinishedAt is not null && RestartDecision.After(file) is not null)
                    ? ContainerState.Restarting
                : file.EndedAt is not null ? ContainerState.Exited

                // A start is under way.
                : file.PreviousFinishedAt is null ? ContainerState.Created
                : file.Restarts > 0 ? ContainerState.Restarting : ContainerState.Exited,
            Pid = isRunning ? process!.Pid : 0,
            ExitCode = file.ExitCode,
            Error = file.Error,
            IsOutOfMemory = file.IsOutOfMemory,
            WasBelowMemoryLimit = file.WasBelowMemoryLimit,
            OomKills = file.OomKills,
            Restarts = file.Restarts,
            Health = Health is not { } health ? "" : isRunning ? health.Status : "unhealthy",
            HealthProbes = Health?.Probes ?? [],
            HealthFailures = Health?.Failures ?? 0,
            MountPoints = file.MountPoints,
            Endpoints = file.Endpoints,
            GatewayInterface = file.GatewayInterface,
            NetworkNamespace = isRunning ? file.NetworkNamespace : "",
            Ports = isRunning ? file.Ports : [],
            ChangesFolder = Path.Combine(Folder, "upper"),
            LogFolder = LogFolder,
        };
    }

    public void Dispose()
    {
        TakeShim()?.Dispose();
        Process?.Dispose();
        Health?.Dispose();
        Log?.Dispose();
    }

    [LoggerMessage(4242, LogLevel.Error, "The record of the container in {Folder} cannot be read; its data is kept: {Error}")]
    private static partial void LogUnreadable(ILogger logger, string folder, string error);

    private static TaskCompletionSource<int> NewEnd() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>A restart that has not finished.</summary>
/// <param name="Cancellation">Prevents the start, unless that has begun.</param>
/// <param name="Done">Completes when the container has been started, or will not be.</param>
internal sealed record PendingRestart(CancellationTokenSource Cancellation, Task Done);
