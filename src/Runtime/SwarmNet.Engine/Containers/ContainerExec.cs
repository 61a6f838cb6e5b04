using System.Globalization;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>A further process in a container; disposing of it kills what still runs. One that could not be started has ended, with the reason in what it wrote.</summary>
internal sealed class ContainerExec : IAttachedProcess
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(2);

    private static readonly byte[] s_endOfFile = [4];

    private readonly RuntimeProcess _runtime;
    private readonly bool _isDetached;
    private PidFd? _process;
    private PseudoTerminal? _terminal;
    private int? _failure;

    private ContainerExec(RuntimeProcess runtime, bool isDetached)
    {
        (_runtime, _isDetached) = (runtime, isDetached);
        Input = runtime.Input;
        (Output, Error) = (new ExecOutput(runtime.Output, runtime.Exit), new ExecOutput(runtime.Error, runtime.Exit));
    }

    /// <summary>Its id on the node; 0 when it could not be started.</summary>
    public int Pid { get; private set; }

    /// <summary>What the process reads.</summary>
    public Stream Input { get; private set; }

    /// <summary>What it writes, or shows on its terminal.</summary>
    public Stream Output { get; private set; }

    /// <summary>What it writes to standard error; null with a terminal.</summary>
    public Stream? Error { get; private set; }

    /// <summary>Starts a process.</summary>
    /// <param name="runtime">The OCI runtime.</param>
    /// <param name="container">Where.</param>
    /// <param name="file">The runtime's description of it, in a folder that is ours alone; deleted.</param>
    /// <param name="terminalSocket">Path of a socket, of at most 107 bytes, if it is to have a terminal.</param>
    /// <param name="discardsOutput">See <see cref="ExecRequest.DiscardsOutput"/>.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<ContainerExec> StartAsync(
        OciRuntime runtime, Container container, string file, string? terminalSocket, bool discardsOutput,
        CancellationToken cancellationToken)
    {
        using var listener = terminalSocket is null ? null : new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener?.Bind(new UnixDomainSocketEndPoint(terminalSocket!));
        listener?.Listen(1);

        // The runtime waits for the process and has its exit code. Only runc gives terminals away to nobody but who detaches; the process is then to become this one's
        // child. Not with crun, which leaves children behind that nobody would reap: one that failed would keep its container from ending.
        var isDetached = listener is not null && !runtime.IsCrun;
        if (isDetached)
        {
            _ = prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
        }

        string[] terminal = terminalSocket is null ? [] : ["--tty", "--console-socket", terminalSocket, .. isDetached ? ["--detach"] : Array.Empty<string>()];
        var (pidFile, logFile) = (file + ".pid", file + ".log");
        using var sink = discardsOutput ? OpenNullDevice(container) : null;
        string[] log = sink is not null ? ["--log", logFile, "--log-format", "json"] : [];
        string[] arguments = [.. log, "exec", "--pid-file", pidFile, .. terminal, "--process", file, container.Id];
        var score = container.File.Config.Spec.OomScoreAdj;
        var exec = new ContainerExec(await runtime.StartAsync(arguments, score, sink), isDetached);
        try
        {
            while (PidIn(pidFile) == 0 && !exec._runtime.Exit.IsCompleted)
            {
                await Task.Delay(s_pause, cancellationToken);
            }

            exec.Pid = PidIn(pidFile);
            if (exec.Pid == 0)
            {
                await exec.FailAsync(listener, logFile, cancellationToken);
                return exec;
            }

            exec._process = PidFd.TryOpen(exec.Pid);
            if (listener is not null)
            {
                using var connection = await listener.AcceptAsync(cancellationToken);
                exec._terminal = PseudoTerminal.Receive(connection);
                (exec.Input, exec.Output, exec.Error) = (exec._terminal.Stream, exec._terminal.Stream, null);
            }

            return exec;
        }
        catch
        {
            await exec.DisposeAsync();
            throw;
        }
        finally
        {
            File.Delete(file);
            File.Delete(pidFile);
            File.Delete(logFile);
            if (terminalSocket is not null)
            {
                File.Delete(terminalSocket);
            }
        }
    }

    /// <summary>Nobody writes any more: it reads end of file, which on a terminal is typed (Ctrl-D).</summary>
    public ValueTask EndInputAsync() => _terminal is null ? Input.DisposeAsync() : Input.WriteAsync(s_endOfFile);

    /// <summary>Sets the size of its terminal; nothing without one.</summary>
    public void Resize(ushort rows, ushort columns) => _terminal?.Resize(rows, columns);

    /// <summary>Waits for the end; the exit code.</summary>
    public async Task<int> WaitAsync(CancellationToken cancellationToken)
    {
        if (_isDetached && _process is not null)
        {
            return (await _process.WaitForExitAsync(cancellationToken)).ShellCode;
        }

        var exitCode = await _runtime.Exit.WaitAsync(cancellationToken);
        return _failure ?? exitCode;
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        // Not the runtime's process: without it the other would run on.
        if (_process?.SendSignal(SIGSTOP) == true)
        {
            RuntimeProcess.KillTree(Pid);
            _process.SendSignal(SIGKILL);

            // The runtime reaps it. Otherwise it would remain a zombie of the container's first process.
            await _process.WaitForExitAsync(CancellationToken.None);
            await Task.WhenAny(_runtime.Exit, Task.Delay(TimeSpan.FromSeconds(30)));
        }

        _process?.Dispose();
        _runtime.Dispose();
        _terminal?.Dispose();
    }

    /// <summary>The container's own, because crun 1.8 makes the process's user its owner. Null if the container has none.</summary>
    private static FileDescriptor? OpenNullDevice(Container container)
    {
        using var root = container.Process?.OpenRoot();
        using var device = root?.Find("/dev/null");
        return device?.Status is { stx_rdev_major: 1, stx_rdev_minor: 3 } status && S_ISCHR(status.stx_mode)
            ? FileDescriptor.Open(device.Path, O_WRONLY)
            : null;
    }

    /// <summary>0 until the runtime has written it. crun creates the file before that.</summary>
    private static int PidIn(string file) => File.Exists(file)
        && int.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out var pid) ? pid : 0;

    /// <summary>Once crun has made the terminal, it writes its errors there. Empty if it has written none.</summary>
    private static async Task<string> ReadTerminalAsync(Socket listener, CancellationToken cancellationToken)
    {
        try
        {
            using var connection = await listener.AcceptAsync(cancellationToken);
            using var terminal = PseudoTerminal.Receive(connection);
            var buffer = new byte[4096];
            var reading = terminal.Stream.ReadAsync(buffer, cancellationToken).AsTask();
            return Encoding.UTF8.GetString(buffer, 0, await reading.WaitAsync(TimeSpan.FromSeconds(1), cancellationToken));
        }
        catch (Exception e) when (e is IOException or LinuxException or TimeoutException)
        {
            return "";
        }
    }

    /// <summary>As Docker: 127 when there is no such program, else 126.</summary>
    private async Task FailAsync(Socket? listener, string logFile, CancellationToken cancellationToken)
    {
        var hasTerminal = listener is not null;
        var reason = RuntimeFailure.InLog(logFile) ?? (await RuntimeProcess.ReadAllAsync(_runtime.Error, cancellationToken)).Trim();
        if (reason.Length == 0 && listener?.Poll(0, SelectMode.SelectRead) == true)
        {
            reason = RuntimeFailure.FromTerminal(await ReadTerminalAsync(listener, cancellationToken));
        }

        reason = RuntimeFailure.Translate(reason);
        _failure = reason.Contains("not found", StringComparison.Ordinal) || reason.Contains("o such file", StringComparison.Ordinal) ? 127 : 126;
        var said = new MemoryStream(Encoding.UTF8.GetBytes($"OCI runtime exec failed: {reason}{(hasTerminal ? "\r\n" : "\n")}"));
        (Input, Output, Error) = (Stream.Null, hasTerminal ? said : Stream.Null, hasTerminal ? null : said);
    }
}
