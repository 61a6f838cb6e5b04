using Microsoft.Win32.SafeHandles;
using SwarmNet.Cli.Client;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Lab;

/// <summary>Starts labs, hosts and daemons.</summary>
internal static class LabSetup
{
    private static readonly TimeSpan BootPatience = TimeSpan.FromSeconds(60);

    public static async Task UpAsync(LabPaths paths, int nodes, string engine, LabLayout? layout, TextWriter output)
    {
        var state = new LabState
        {
            Name = paths.Lab,
            Engine = engine,
            Layout = layout?.Name,
            Nodes = [.. Enumerable.Range(1, nodes).Select(n => new LabNode
            {
                Name = $"node{n}",
                Address = layout?.CardsOf(n)[0].Address.ToString() ?? LabPaths.NodeAddress(n),
                Address6 = layout is null ? LabPaths.NodeAddress6(n) : "",
            })],
        };
        state.Create(paths);
        try
        {
            if (layout is null)
            {
                LabLinks.CreateSwitch(paths);
            }
            else
            {
                LabRouter.Create(paths, layout, nodes);
            }

            foreach (var node in state.Nodes)
            {
                await BootAsync(paths, state, node).ConfigureAwait(false);
            }

            await Task.WhenAll(state.Nodes.Select(node => StartDaemonAsync(paths, state, node))).ConfigureAwait(false);
        }
        catch
        {
            await LabTeardown.DownAsync(paths).ConfigureAwait(false);
            throw;
        }

        LabView.Status(paths, output);
    }

    public static async Task StartAsync(LabPaths paths, string host)
    {
        var state = LabState.Load(paths);
        var node = state.Node(host);
        if (!node.Host.IsAlive)
        {
            await BootAsync(paths, state, node).ConfigureAwait(false);
        }

        if (node.Daemon.IsAlive)
        {
            throw new LabException($"the daemon of {host} runs already");
        }

        // Only hosts that were booted in lab format 1 lack the file.
        if (!File.Exists(paths.NodeConfiguration(host)))
        {
            await UpgradeHostAsync(paths, state, node).ConfigureAwait(false);
        }

        await StartDaemonAsync(paths, state, node).ConfigureAwait(false);
    }

    public static async Task StopAsync(LabPaths paths, string host, bool kill, bool powerOff)
    {
        var state = LabState.Load(paths);
        var node = state.Node(host);
        if (powerOff)
        {
            if (node.Host.IsAlive)
            {
                var hadDaemon = node.Daemon.IsAlive;
                await LabTeardown.KillAndWaitAsync(node.Host, paths.NodeCgroup(node.Name)).ConfigureAwait(false);
                if (hadDaemon)
                {
                    LabDaemon.Record(paths, host, "ended when its host was powered off");
                }
            }

            return;
        }

        if (!node.Daemon.IsAlive)
        {
            throw new LabException($"the daemon of {host} does not run");
        }

        node.Daemon.Signal(kill ? SIGKILL : SIGTERM);
        await WaitUntilAsync(() => !node.Daemon.IsAlive, $"the daemon of {host} does not stop").ConfigureAwait(false);
    }

    /// <summary>A host without its daemon: namespaces with their first process, and its link to the switch.</summary>
    private static async Task BootAsync(LabPaths paths, LabState state, LabNode node)
    {
        Directory.CreateDirectory(paths.NodeState(node.Name));
        Directory.CreateDirectory(paths.NodeRun(node.Name));
        Directory.CreateDirectory(paths.NodeEtc(node.Name));
        WriteEtc(paths, state, node);
        File.Delete(paths.NodeReady(node.Name));
        var (program, arguments) = LabEnter.Self;
        using var nothing = File.OpenHandle("/dev/null");
        using var log = OpenLog(paths.NodeLog(node.Name));
        using var process = await NamespacedProcess.StartAsync(new NamespacedProcessOptions
        {
            FileName = program,
            Arguments = [.. arguments, "lab", LabHost.Verb, paths.Lab, node.Name],
            WorkingDirectory = "/",
            Unshare = CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWPID | CLONE_NEWNS,
            StandardInput = nothing,
            StandardOutput = log,
            StandardError = log,
            NewSession = true,
        }).ConfigureAwait(false);
        (node.Host, node.Daemon) = (ProcessMark.Of(process.Pid), default);
        await RecordAsync(paths, node, node.Host, recorded => recorded.Host).ConfigureAwait(false);
        await WaitUntilAsync(
            () => File.Exists(paths.NodeReady(node.Name)) || !node.Host.IsAlive,
            $"{node.Name} does not boot").ConfigureAwait(false);
        if (!node.Host.IsAlive)
        {
            throw new LabException($"{node.Name} did not boot: {LastLine(paths.NodeLog(node.Name))}");
        }

        if (LabLayout.Named(state.Layout) is { } layout)
        {
            LabRouter.Connect(paths, layout, node, state.NumberOf(node));
        }
        else
        {
            LabLinks.Connect(paths, node);
        }

        if (state.Engine == LabDocker.Engine)
        {
            await LabDocker.StartAsync(paths, node).ConfigureAwait(false);
        }
    }

    private static async Task UpgradeHostAsync(LabPaths paths, LabState state, LabNode node)
    {
        var (program, arguments) = LabEnter.Self;
        using var log = OpenLog(paths.NodeLog(node.Name));
        using var process = await LabEnter.StartInHostAsync(node, new NamespacedProcessOptions
        {
            FileName = program,
            Arguments = [.. arguments, "lab", LabHost.UpgradeVerb, paths.Lab, node.Name],
            WorkingDirectory = "/",
            StandardError = log,
        }).ConfigureAwait(false);
        var exit = process.WaitForExitAsync();
        await WaitUntilAsync(() => exit.IsCompleted, $"{node.Name} is not upgraded").ConfigureAwait(false);
        if ((await exit.ConfigureAwait(false)).ShellCode != 0)
        {
            throw new LabException($"{node.Name} could not be upgraded: {LastLine(paths.NodeLog(node.Name))}");
        }

        WriteEtc(paths, state, node);
    }

    private static async Task StartDaemonAsync(LabPaths paths, LabState state, LabNode node)
    {
        string[] arguments =
        [
            "--data-root", paths.NodeState(node.Name), "--exec-root", paths.NodeRun(node.Name),
            "--config-file", paths.NodeConfiguration(node.Name),
            .. state.Engine.Length > 0 ? ["--engine", state.Engine] : (string[])["--cgroup-parent", paths.NodeCgroup(node.Name)],
        ];
        node.Daemon = await LabDaemon.StartAsync(paths, node, arguments).ConfigureAwait(false);
        await RecordAsync(paths, node, node.Daemon, recorded => recorded.Daemon).ConfigureAwait(false);
        await WaitUntilAsync(
            () => Answers(paths.NodeSocket(node.Name)) || !node.Daemon.IsAlive,
            $"the daemon of {node.Name} does not answer").ConfigureAwait(false);
        if (!node.Daemon.IsAlive)
        {
            // The host's first process may need a moment to record the end.
            await Task.Delay(200).ConfigureAwait(false);
            var end = LabDaemon.EndOf(paths, node) is { } how ? $" (it {how})" : "";
            throw new LabException($"the daemon of {node.Name} ended: {LastLine(paths.NodeLog(node.Name))}{end}");
        }
    }

    /// <summary>Records a host with a process that has just been started. When its place is taken, or the lab has ended meanwhile, the process ends.</summary>
    private static async Task RecordAsync(LabPaths paths, LabNode node, ProcessMark started, Func<LabNode, ProcessMark> place)
    {
        try
        {
            LabState.Update(paths, node.Name, recorded =>
            {
                if (place(recorded).IsAlive)
                {
                    throw new LabException($"{node.Name} is being started by another command");
                }

                (recorded.Host, recorded.Daemon) = (node.Host, node.Daemon);
            });
        }
        catch
        {
            await LabTeardown.KillAndWaitAsync(started).ConfigureAwait(false);
            if (LabState.TryLoad(paths) is null)
            {
                await LabTeardown.DownAsync(paths).ConfigureAwait(false);
            }

            throw;
        }
    }

    private static void WriteEtc(LabPaths paths, LabState state, LabNode node)
    {
        var etc = paths.NodeEtc(node.Name);
        var hosts = state.Nodes.Select(n => $"{state.AdvertiseAddressOf(n)} {n.Name}\n").Prepend("127.0.0.1 localhost\n");
        File.WriteAllText(Path.Combine(etc, "hosts"), string.Concat(hosts));
        File.WriteAllText(Path.Combine(etc, "hostname"), node.Name + "\n");
        if (!File.Exists(paths.NodeConfiguration(node.Name)))
        {
            File.WriteAllText(paths.NodeConfiguration(node.Name), "{}\n");
        }

        // Nobody answers there, and says so at once: names outside the lab fail without a wait.
        var resolver = LabLayout.Named(state.Layout)?.Resolver.ToString() ?? LabPaths.OutsideAddress;
        File.WriteAllText(Path.Combine(etc, "resolv.conf"), $"nameserver {resolver}\n");
    }

    private static bool Answers(string socket)
    {
        try
        {
            DaemonSocket.Ping(socket, TimeSpan.FromSeconds(1));
            return true;
        }
        catch (System.Net.Sockets.SocketException)
        {
            return false;
        }
    }

    private static string LastLine(string file) => File.ReadLines(file)
        .LastOrDefault(line => line.Trim().Length > 0 && !line.StartsWith(LabDaemon.LogPrefix, StringComparison.Ordinal))
        ?? "it left no message";

    /// <summary>For several processes one after the other: each write goes to the end, which <see cref="FileMode.Append"/> does not see to.</summary>
    internal static SafeFileHandle OpenLog(string path)
    {
        File.AppendAllText(path, "");
        return new SafeFileHandle(FileDescriptor.Open(path, O_WRONLY | O_APPEND).Release(), ownsHandle: true);
    }

    private static async Task WaitUntilAsync(Func<bool> condition, string error)
    {
        var deadline = Environment.TickCount64 + (long)BootPatience.TotalMilliseconds;

        // Ever more rarely: on a slow machine the asking takes the processor from what is waited for.
        for (var pauseMs = 10; !condition(); pauseMs = Math.Min(pauseMs + 5, 250))
        {
            if (Environment.TickCount64 > deadline)
            {
                throw new LabException($"{error} within {BootPatience.TotalSeconds:0} s");
            }

            await Task.Delay(pauseMs).ConfigureAwait(false);
        }
    }
}
