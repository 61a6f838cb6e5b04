using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>Runs further processes in containers, health checks among them, and lists a container's processes.</summary>
internal sealed class ContainerExecs(ContainerEngineOptions options, OciRuntimes runtimes, ContainerMaker maker)
{
    private const int ProbeOutputBytes = 4096;

    private static readonly TimeSpan s_probeStartTimeout = TimeSpan.FromSeconds(30);

    public static async Task<IReadOnlyList<IReadOnlyList<string>>> ListProcessesAsync(Container container, IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        var processes = CgroupHierarchies.Detect().Open(container.File.Cgroup).Processes.Select(pid => $"{pid}").ToHashSet();
        using var ps = Programs.Start(
            new ProcessStartInfo("ps", arguments) { RedirectStandardOutput = true, RedirectStandardError = true });
        var (output, error) = await ps.ReadAllTextAsync(cancellationToken);
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await ps.WaitForExitAsync(cancellationToken);
        var titles = lines.Length > 0 ? lines[0].Split(' ', StringSplitOptions.RemoveEmptyEntries) : [];
        var column = Array.IndexOf(titles, "PID");
        if (ps.ExitCode != 0 || column < 0)
        {
            throw new ContainerException(ps.ExitCode != 0 ? $"ps: {error.Split('\n', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault()}" : "Couldn't find PID field in ps output");
        }

        // The last column may have spaces.
        return [titles, .. lines.Skip(1).Select(line => line.Split(' ', titles.Length, StringSplitOptions.RemoveEmptyEntries)).Where(cells => processes.Contains(cells[column]))];
    }

    /// <summary>The user that an exec names; null if it names none.</summary>
    /// <exception cref="ContainerException">The container does not have that user, or does not run.</exception>
    public static ContainerUser? RequestedUser(ExecRequest request, Container container)
    {
        if (request.User.Length == 0)
        {
            return null;
        }

        using var root = container.Process?.OpenRoot() ?? throw NotRunning(container);
        return ContainerUser.Resolve(root, request.User, container.File.Config.Spec.Groups);
    }

    public async Task<IAttachedProcess> StartAsync(Container container, ExecRequest request, CancellationToken cancellationToken)
    {
        if (!container.IsRunning)
        {
            throw NotRunning(container);
        }

        var process =
            JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(container.Folder, "process.json"), cancellationToken))!.AsObject();
        Apply(request, process, container);

        // In the run folder, so that a full disk stops neither health checks nor whoever comes to make room.
        var name = Path.Combine(options.RunFolder, "exec-" + Guid.NewGuid().ToString("N")[..12]);
        await using (var file = new FileStream(name + ".json", new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = DurableFile.Secret,
        }))
        {
            file.Write(Encoding.UTF8.GetBytes(process.ToJsonString()));
        }

        // The runtime refuses a container that is frozen.
        while (true)
        {
            using (container.StartingExecs.Enter())
            {
                if (container.Thawed.IsCompleted)
                {
                    return await ContainerExec.StartAsync(
                        runtimes.Of(container), container, name + ".json", request.HasTerminal ? name : null,
                        request is { DiscardsOutput: true, HasTerminal: false }, cancellationToken);
                }
            }

            await container.Thawed;
        }
    }

    public async Task<(int ExitCode, string Output)> RunAsync(Container container, ExecRequest request, CancellationToken cancellationToken)
    {
        var tail = new OutputTail();
        var process = await StartAsync(container, request with { HasTerminal = false, IsPrivileged = false }, cancellationToken);
        var exitCode = await FinishAsync(process, (stream, token) => tail.ReadAsync(stream, long.MaxValue, token), cancellationToken);
        return (exitCode ?? throw new OperationCanceledException(cancellationToken), tail.ToString());
    }

    /// <summary>Runs a health check. One that is cancelled is killed, and has the exit code -1.</summary>
    public async Task<(int ExitCode, string Output)> ProbeAsync(
        Container container, IReadOnlyList<string> command, Action started, CancellationToken cancellationToken)
    {
        // Killing the runtime halfway would leave the process to the container's first one, which may never reap it.
        using var starting = new CancellationTokenSource(s_probeStartTimeout);
        List<byte> output = [];
        var process = await StartAsync(container, new ExecRequest(command), starting.Token);
        started();
        var exitCode = await FinishAsync(process, ReadAsync, cancellationToken);
        return (exitCode ?? -1, Encoding.UTF8.GetString([.. output]));

        async Task ReadAsync(Stream stream, CancellationToken token)
        {
            var buffer = new byte[ProbeOutputBytes];
            while (await stream.ReadAsync(buffer, token) is > 0 and var count)
            {
                lock (output)
                {
                    output.AddRange(buffer.AsSpan(0, Math.Min(count, ProbeOutputBytes - output.Count)));
                }
            }
        }
    }

    /// <summary>Reads a process's output until it ends, and disposes of it. The exit code is null when the wait was cancelled.</summary>
    private static async Task<int?> FinishAsync(
        IAttachedProcess process, Func<Stream, CancellationToken, Task> read, CancellationToken cancellationToken)
    {
        await using (process)
        {
            using var ending = new CancellationTokenSource();
            var reading = Task.WhenAll(read(process.Output, ending.Token), read(process.Error!, ending.Token));
            await process.EndInputAsync();
            var exit = process.WaitAsync(cancellationToken);
            await ((Task)exit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (exit.IsCanceled ? ending.CancelAsync() : Task.CompletedTask);
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return exit.IsCanceled ? null : await exit;
        }
    }

    /// <summary>The container's own user; null if the bundle's process still has its IDs.</summary>
    private ContainerUser? ChangedUser(JsonObject process, Container container)
    {
        var file = container.File;
        return ContainerAccounts.ChangedUserOf(container, maker.ViewOf(container), file.Config.Spec.Groups) is { } own
            && !ContainerAccounts.RunsAs(process, file, own) ? own : null;
    }

    private void Apply(ExecRequest request, JsonObject process, Container container)
    {
        var (file, defaults) = (container.File, new List<string>());
        if ((RequestedUser(request, container) ?? ChangedUser(process, container)) is { } user)
        {
            process["user"] = user.ToJson();
            defaults.Add("HOME=" + user.Home);
        }

        defaults.Add(request.HasTerminal ? "TERM=xterm" : "TERM");
        var inherited = process["env"]!.AsArray().Select(variable => (string)variable!);
        process["env"] =
            OciBundle.Strings(ContainerEnvironment.Merge([.. inherited, .. defaults, .. file.Environment, .. request.Environment]));
        process["args"] = OciBundle.Strings(request.Command);
        OciBundle.SetTerminal(process, request.HasTerminal, request.ConsoleSize);
        if (request.WorkingFolder.Length > 0)
        {
            process["cwd"] = request.WorkingFolder;
        }

        if (request.IsPrivileged)
        {
            process["capabilities"] = OciBundle.CapabilitySets(ContainerCapabilities.Everything());
            process.Remove("apparmorProfile");
        }
    }

    private static ContainerException NotRunning(Container container) =>
        new($"Container {container.Id} is not running", ContainerError.Conflict);
}
