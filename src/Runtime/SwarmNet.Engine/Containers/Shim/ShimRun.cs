using System.Globalization;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>One run of a container, from its start to its exit code.</summary>
internal sealed unsafe class ShimRun(ShimOrder order, string io, ShimInput daemon)
{
    /// <summary>The mode of the files that take the output (0644).</summary>
    public const uint OutputMode = 0x1A4;

    private const int PipeBytes = 1 << 20;
    private const int LostExitCode = 255;

    private ShimDeadlines? _deadlines;

    /// <summary>Starts the container and waits for its end; the exit code, which is the runtime's when that could not start it.</summary>
    /// <exception cref="OperationCanceledException">It was created ahead, and is not to start.</exception>
    public int Run()
    {
        var sharesNetwork = StoredPath.IsFile(Path.Combine(order.Folder, ShimOrder.SharesNetworkName));

        // The container has pipes and not the files: "echo x >/dev/stdout" would empty a file.
        Directory.SetCurrentDirectory(io);
        using var control = Listen(ShimControl.SocketName, SOCK_SEQPACKET);
        using var console = order.HasTerminal ? Listen("console", SOCK_STREAM) : null;
        using var outputFile = Append("stdout");
        using var errorFile = Append("stderr");
        FileDescriptor output, error, input;
        int started;
        if (console is null)
        {
            var (outputPipe, errorPipe) = (PipeEnds.Create(), PipeEnds.Create());
            var inputPipe = order.HasInput ? PipeEnds.Create() : new PipeEnds(FileDescriptor.Open("/dev/null", O_RDONLY), new FileDescriptor(-1));
            started = Start([], inputPipe.Read, outputPipe.Write, errorPipe.Write);
            inputPipe.Read.Dispose();
            outputPipe.Write.Dispose();
            errorPipe.Write.Dispose();
            (output, error, input) = (outputPipe.Read, errorPipe.Read, inputPipe.Write);
            _ = fcntl(output.Number, F_SETPIPE_SZ, PipeBytes);
        }
        else
        {
            // The runtime's own words, if there are any, go to the shim's log.
            started = Start(["--console-socket", $"/proc/{Environment.ProcessId}/cwd/console"], null, null, null);
            output = started == 0 ? Accept(console) : new FileDescriptor(-1);
            (error, input) = (new FileDescriptor(-1), output);
        }

        if (started != 0)
        {
            return started;
        }

        var (pid, deadlines) = (ReadPid(), _deadlines!);
        using var process = new FileDescriptor(pidfd_open(pid, 0)).OrThrow($"open process {pid}");
        ContainerShim.WriteWhole(io, "started", pid.ToString(CultureInfo.InvariantCulture));

        ReapHelper(pid);
        new ShimPump(
            process.Number, output.Number, error.Number, input.Number, control.Number, outputFile.Number, errorFile.Number,
            order.HasTerminal, deadlines).Run();

        // A tunnel has ended with the container, and the daemon may not be there to stop the other users of its network.
        if (sharesNetwork)
        {
            Networks.Egress.Cut(order.NetworkNamespace);
        }

        // The pump has only the numbers, and it collects garbage: a finalizer must not close the container's streams.
        GC.KeepAlive(output);
        GC.KeepAlive(error);
        GC.KeepAlive(input);
        var exitCode = Reap(pid, process);
        if (Cgroups.OomKills(order.Cgroup) is > 0 and var kills)
        {
            // A second name for a file needs neither a block nor an inode.
            FileNodes.Link("lock", "oom");
            FileNodes.Link("lock", $"{OomWatch.CountPrefix}{kills}");
            if (Cgroups.StayedBelowMemoryLimit(order.Cgroup))
            {
                FileNodes.Link("lock", "below-limit");
            }
        }

        if (!TryRemoveState())
        {
            RunRuntime(["delete", "--force", order.Id], null, null, null);
        }

        File.Delete(ShimControl.SocketName);
        File.Delete("console");
        if (deadlines.HasKilled)
        {
            ContainerShim.WriteWhole(io, "failure", ShimDeadlines.Fenced);
        }

        return exitCode;
    }

    /// <summary>Saves a start of crun. The daemon removes the cgroup in any case.</summary>
    private bool TryRemoveState()
    {
        var state = Path.Combine(order.RuntimeRoot, order.Id);
        try
        {
            if (!File.Exists(Path.Combine(order.Folder, ShimOrder.EndsPlainlyName)) || Directory.GetDirectories(state).Length > 0)
            {
                return false;
            }

            Directory.Delete(state, recursive: true);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private int Start(string[] more, FileDescriptor? input, FileDescriptor? output, FileDescriptor? error)
    {
        // Wrappers such as nvidia-container-runtime change the bundle only for "create".
        var isOneStep = !daemon.CreatesAhead && Path.GetFileName(order.Runtime) is "crun" or "runc";
        string[] log = ["--log", Path.Combine(io, "runtime.log"), "--log-format", "json"];
        string[] verb = isOneStep ? ["run", "--detach"] : ["create"];
        _deadlines = new ShimDeadlines(io, order.Cgroup);
        var code = RunRuntime(
            [.. log, .. verb, "--bundle", order.Folder, "--pid-file", Path.Combine(io, "pid"), .. more, order.Id], input, output, error);
        if (daemon.CreatesAhead && code == 0)
        {
            AwaitStart();
        }

        return isOneStep || code != 0 ? code : RunRuntime([.. log, "start", order.Id], null, null, null);
    }

    /// <summary>If it is not to start, the daemon removes the runtime's state. A late removal here could hit the next one.</summary>
    private void AwaitStart()
    {
        using var process = PidFd.Open(ReadPid());
        try
        {
            _deadlines = daemon.AwaitStart() ? new ShimDeadlines(io, order.Cgroup) : throw new OperationCanceledException();
        }
        catch
        {
            process.SendSignal(SIGKILL);
            _ = Reap(process.Pid, process.Descriptor);
            throw;
        }
    }

    private static int ReadPid() => int.Parse(File.ReadAllText("pid"), CultureInfo.InvariantCulture);

    private int RunRuntime(IReadOnlyList<string> arguments, FileDescriptor? input, FileDescriptor? output, FileDescriptor? error)
    {
        // The runtime and the container inherit the neutral score. The shim keeps the daemon's protection.
        var protection = OomScore.Own;
        OomScore.Own = 0;
        var pid = NamespacedProcess.StartHere(new NamespacedProcessOptions
        {
            FileName = order.Runtime,
            Arguments = [.. OciRuntime.GlobalArguments(order.Runtime, order.RuntimeRoot), .. arguments],
            StandardInput = input,
            StandardOutput = output,
            StandardError = error,
        });
        OomScore.Own = protection;
        int status;
        while (waitpid(pid, &status, 0) != pid)
        {
            if (LinuxException.LastErrno != Errno.EINTR)
            {
                return LostExitCode;
            }
        }

        return ShellCode(status);
    }

    /// <summary>
    /// The exit code of the container's process, which has ended. Its parent is the runtime's own helper for a moment longer, and this process once that has ended, too.
    /// </summary>
    private static int Reap(int pid, FileDescriptor process)
    {
        int status;
        while (waitpid(pid, &status, 0) != pid)
        {
            if (LinuxException.LastErrno == Errno.ECHILD)
            {
                if (pidfd_send_signal(process.Number, 0, null, 0) != 0)
                {
                    // Somebody else has taken its exit code.
                    return LostExitCode;
                }

                Thread.Sleep(1);
            }
        }

        return ShellCode(status);
    }

    /// <summary>crun starts the container from a helper, which ends a moment later and would remain a zombie of this process.</summary>
    private static void ReapHelper(int pid)
    {
        // proc_pid_stat(5): pid (name) state ppid
        var stat = Cgroups.Read($"/proc/{pid}/stat");
        if (stat[(stat.LastIndexOf(')') + 1)..].Split(' ') is [_, _, var text, ..]
            && int.TryParse(text, CultureInfo.InvariantCulture, out var parent)
            && parent != Environment.ProcessId)
        {
            _ = waitpid(parent, null, 0);
        }

        // Looks without reaping first: the container's own exit code is for Reap.
        const int AnyChild = 0, NoWait = 0x1000000;
        siginfo_sigchld ended = default;
        while (waitid(AnyChild, 0, &ended, WEXITED | WNOHANG | NoWait) == 0 && ended.si_pid != 0 && ended.si_pid != pid)
        {
            _ = waitpid(ended.si_pid, null, 0);
            ended = default;
        }
    }

    /// <summary>wait(2)'s status as shells count: the exit code, or 128 + signal.</summary>
    private static int ShellCode(int status) => (status & 0x7f) == 0 ? (status >> 8) & 0xff : 128 + (status & 0x7f);

    private static FileDescriptor Append(string name)
    {
        using CString path = new(name);
        return new FileDescriptor(open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, (mode_t)OutputMode)).OrThrow($"open {name}");
    }

    /// <summary>A socket in the working folder, as its whole path may be too long for one (unix(7)).</summary>
    private static FileDescriptor Listen(string name, int type)
    {
        var listener = FileDescriptor.OpenSocket(AF_UNIX, type, 0);
        var address = stackalloc byte[sizeof(ushort) + 32];
        *(ushort*)address = (ushort)AF_UNIX;
        for (var i = 0; i < name.Length; i++)
        {
            address[sizeof(ushort) + i] = (byte)name[i];
        }

        return bind(listener.Number, (sockaddr*)address, (uint)(sizeof(ushort) + name.Length + 1)) == 0 && listen(listener.Number, 16) == 0
            ? listener : throw new LinuxException($"listen on {name}", LinuxException.LastErrno);
    }

    private static FileDescriptor Accept(FileDescriptor console)
    {
        using var connection = new FileDescriptor(accept4(console.Number, null, null, SOCK_CLOEXEC)).OrThrow("accept the runtime's terminal");
        return PseudoTerminal.ReceiveMaster(connection.Number);
    }
}
