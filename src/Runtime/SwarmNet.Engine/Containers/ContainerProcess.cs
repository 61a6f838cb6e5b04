using System.ComponentModel;
using System.Globalization;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>A started container: its shim and its first process, ours or taken over from a daemon that died.</summary>
internal sealed class ContainerProcess : IDisposable
{
    public const string GivenUp = "starting container failed: it was stopped before it ran";

    // A shim that ends is noticed at once. Long before this it is only that the machine is busy.
    private static readonly TimeSpan ShimDeadline = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Container _container;
    private readonly EventThread _events;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hasShim = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IDisposable _watch;
    private readonly Lock _ending = new();
    private readonly string _startedName;
    private PidFd? _init;
    private PidFd? _shim;
    private bool _isGivenUp;
    private string? _runtime;

    private ContainerProcess(Container container, EventThread events, Action outputWritten)
    {
        (_container, _events) = (container, events);
        _startedName = container.File.IsFromFormat1 ? "pid" : "started";
        _watch = events.WatchFolder(container.IoFolder, name => Changed(name, outputWritten));
        Ended = Task.Run(WaitForShimAsync);
    }

    /// <summary>The first process's id on this node; 0 until it exists.</summary>
    public int Pid { get; private set; }

    /// <summary>Its program has begun. A short one may have ended before its <see cref="Pid"/> was seen.</summary>
    public bool HasStarted => Pid > 0 || _started.Task.IsCompleted;

    /// <summary>Ends with the container: the exit code, 128 + signal when killed. Cancelled when the daemon ends first.</summary>
    public Task<int> Ended { get; }

    public bool HasEnded => Ended.IsCompleted;

    /// <summary>It was sent SIGKILL, so it must not stay frozen.</summary>
    public bool IsKilled { get; set; }

    /// <summary>Whether the first process is gone, which is so a moment before its shim has written that down.</summary>
    public bool HasExited
    {
        get
        {
            lock (_started)
            {
                return HasEnded || _init is not { HasExited: false };
            }
        }
    }

    /// <summary>Has a shim start the container. <see cref="StartedAsync"/> tells how it went.</summary>
    /// <param name="container">The container; its bundle is complete.</param>
    /// <param name="shim">Its shim, which this object takes over.</param>
    /// <param name="runtime">The OCI runtime's program.</param>
    /// <param name="events">Tells of files and ends.</param>
    /// <param name="outputWritten">Called when the container has written.</param>
    /// <param name="withoutScope">Called with the reason when systemd gave the container no scope; it runs all the same.</param>
    public static ContainerProcess Start(
        Container container, WaitingShim shim, string runtime, EventThread events, Action outputWritten, Action<string> withoutScope)
    {
        var process = new ContainerProcess(container, events, outputWritten) { _runtime = runtime };
        if (shim.Basis is not null)
        {
            // It may have written its file before the folder was watched.
            process.Look();
        }

        _ = process.StartShimAsync(shim, withoutScope);
        return process;
    }

    /// <summary>Returns when the shim whose file the container has is gone.</summary>
    public static async Task WaitForShimEndAsync(Container container, EventThread events)
    {
        using var shim = StoredPath.IsFile(Path.Combine(container.IoFolder, "shim")) ? OpenShim(container) : null;
        await (shim is null ? Task.CompletedTask : events.WaitForExitAsync(shim, CancellationToken.None));
    }

    /// <summary>Takes over a container that an earlier daemon started.</summary>
    /// <exception cref="IOException">The shim's file cannot be read, so it is unknown whether the container runs.</exception>
    public static ContainerProcess Adopt(Container container, EventThread events, Action outputWritten)
    {
        _ = ReadShimFile(container);
        var process = new ContainerProcess(container, events, outputWritten);
        process._hasShim.TrySetResult();
        process.Look();
        return process;
    }

    /// <summary>The exit code that the shim wrote; null when it has not.</summary>
    public static int? ExitCode(Container container)
    {
        var path = Path.Combine(container.IoFolder, "exit");
        return StoredPath.IsFile(path) && int.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var code) ? code : null;
    }

    /// <summary>Why the runtime could not run the process; null when it could.</summary>
    public static string? Failure(Container container)
    {
        var shim = Path.Combine(container.IoFolder, "failure");
        if (File.Exists(shim))
        {
            return File.ReadAllText(shim).Trim();
        }

        return RuntimeFailure.InLog(Path.Combine(container.IoFolder, "runtime.log")) is { } error ? RuntimeFailure.Translate(error) : null;
    }

    /// <summary>Returns when the first process runs; throws when the runtime could not start it.</summary>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAny(_started.Task, Ended).WaitAsync(cancellationToken);
        if (Ended is { IsFaulted: true, Exception.InnerException: var reason })
        {
            throw new ContainerException($"starting container failed: its shim did not come up: {reason?.Message}", ContainerError.NotStarted);
        }

        if (!_started.Task.IsCompleted || (HasEnded && Failure(_container) is not null))
        {
            _ = await Ended.WaitAsync(cancellationToken);
            var failure = Failure(_container);
            if (failure is null && _isGivenUp)
            {
                throw new ContainerException(GivenUp, ContainerError.NotStarted);
            }

            failure ??= Confinement.SelinuxObstacle.Find(_runtime) ?? "the runtime ended without a reason";
            throw new ContainerException($"starting container failed: OCI runtime create failed: {failure}", ContainerError.NotStarted);
        }
    }

    /// <summary>Ends a shim that still mounts, perhaps from a server that does not answer. Any other goes on.</summary>
    public void GiveUpMounting()
    {
        lock (_ending)
        {
            _isGivenUp = !_started.Task.IsCompleted;
            if (_isGivenUp)
            {
                _shim?.SendSignal(SIGTERM);
            }
        }
    }

    /// <summary>Signals the first process; false when it has ended or does not exist yet.</summary>
    public bool Signal(int signal)
    {
        lock (_started)
        {
            return _init is not null && !HasEnded && _init.SendSignal(signal);
        }
    }

    /// <summary>The root folder of the first process; null when that does not run.</summary>
    public ScopedTree? OpenRoot()
    {
        try
        {
            var root = new ScopedTree(FileDescriptor.Open($"/proc/{Pid}/root", O_PATH | O_DIRECTORY));

            // While the process is there nobody else has its number.
            if (Signal(0))
            {
                return root;
            }

            root.Dispose();
            return null;
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ESRCH)
        {
            return null;
        }
    }

    public void Dispose()
    {
        _watch.Dispose();
        _stopping.Cancel();
        _hasShim.TrySetCanceled();
        if (HasEnded)
        {
            lock (_started)
            {
                _init?.Dispose();
                _init = null;
            }
        }
    }

    private static (int Pid, ulong StartTime)? ParseStat(string stat)
    {
        // pid (name) state ppid ... ; the name may hold anything, the 22nd field is the start time.
        var fields = stat[(stat.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length > 19 && int.TryParse(stat.Split(' ')[0], out var pid) && ulong.TryParse(fields[19], out var start) ? (pid, start) : null;
    }

    private void Changed(string name, Action outputWritten)
    {
        if (name is "stdout" or "stderr")
        {
            outputWritten();
        }
        else if (name == "shim" || name == _startedName)
        {
            Look();
        }
    }

    // Reads what the shim and the runtime have written so far. Small files; called from the event thread, too.
    private void Look()
    {
        try
        {
            if (!_hasShim.Task.IsCompleted && StoredPath.IsFile(Path.Combine(_container.IoFolder, "shim")))
            {
                _hasShim.TrySetResult();
            }

            lock (_started)
            {
                var path = Path.Combine(_container.IoFolder, _startedName);
                if (Pid == 0 && StoredPath.IsFile(path) && int.TryParse(File.ReadAllText(path), out var pid)
                    && PidFd.TryOpen(pid) is { } init)
                {
                    // The number may belong to somebody else by now: a container's process is in the container's cgroup.
                    if (!IsOurs(pid))
                    {
                        init.Dispose();
                        return;
                    }

                    (_init, Pid) = (init, pid);
                    _started.TrySetResult();
                }
            }
        }
        catch (IOException e) when (StoredPath.IsFailedCall(e))
        {
            // No further event may come, and the start would wait for ever.
            _ = LookAgainAsync();
        }
        catch (IOException)
        {
            // Written this very moment, or ended: the next event tells.
        }
    }

    private async Task LookAgainAsync()
    {
        await Task.Delay(RetryDelay);
        if (!HasEnded)
        {
            Look();
        }
    }

    private bool IsOurs(int pid) => File.ReadAllText($"/proc/{pid}/cgroup").Contains(_container.Id, StringComparison.Ordinal);

    private async Task StartShimAsync(WaitingShim shim, Action<string> withoutScope)
    {
        try
        {
            await shim.StartAsync(_container.File.NetworkNamespace, withoutScope, _hasShim.Task);
        }
        catch (Exception e) when (e is IOException or Win32Exception)
        {
            // Its file may be there, and nobody has looked yet.
            Look();
            _hasShim.TrySetException(e);
        }
    }

    private async Task<int> WaitForShimAsync()
    {
        await _hasShim.Task.WaitAsync(ShimDeadline);
        using var shim = await RetryAsync(OpenShim);
        if (shim is not null)
        {
            await WaitForEndAsync(shim);
        }

        // The first process may be too short for its pid to have been seen alive.
        if (File.Exists(Path.Combine(_container.IoFolder, _startedName)))
        {
            _started.TrySetResult();
        }

        if (await RetryAsync(ExitCode) is { } code)
        {
            return code;
        }

        // Somebody killed the shim: nobody waits for the process any more, and its exit code would be lost.
        Look();
        if (_init is { } init && init.SendSignal(SIGKILL))
        {
            await init.WaitForExitAsync(_stopping.Token);
        }

        return 128 + SIGKILL;
    }

    private async Task WaitForEndAsync(PidFd shim)
    {
        lock (_ending)
        {
            _shim = shim;
            if (_isGivenUp)
            {
                shim.SendSignal(SIGTERM);
            }
        }

        try
        {
            await _events.WaitForExitAsync(shim, _stopping.Token);
        }
        finally
        {
            lock (_ending)
            {
                _shim = null;
            }
        }
    }

    private static string ReadShimFile(Container container) => File.ReadAllText(Path.Combine(container.IoFolder, "shim"));

    /// <summary>Waits a failing read out for a while, because giving up ends the container or loses its exit code.</summary>
    private async Task<T> RetryAsync<T>(Func<Container, T> read)
    {
        const int MaxAttempts = 30;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return read(_container);
            }
            catch (IOException e) when (StoredPath.IsFailedCall(e) && attempt < MaxAttempts)
            {
                await Task.Delay(RetryDelay, _stopping.Token);
            }
        }
    }

    private static PidFd? OpenShim(Container container)
    {
        var written = ParseStat(ReadShimFile(container));
        if (written is not var (pid, startTime) || PidFd.TryOpen(pid) is not { } handle)
        {
            return null;
        }

        try
        {
            if (ParseStat(File.ReadAllText($"/proc/{pid}/stat"))?.StartTime == startTime)
            {
                return handle;
            }
        }
        catch (IOException) when (handle.HasExited)
        {
            // Ended between the two looks.
        }

        handle.Dispose();
        return null;
    }
}
