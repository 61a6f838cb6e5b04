using System.Diagnostics;
using System.Text.Json.Nodes;

namespace SwarmNet.Engine.Containers;

/// <summary>Runs further processes in containers, health checks among them, and lists a container's processes.</summary>
internal sealed class ContainerExecs(ContainerEngineOptions options, ContainerMaker maker, Lazy<OciRuntime> runtime)
{
    public static async Task<IReadOnlyList<IReadOnlyList<string>>> ListProcessesAsync(Container container, IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        var processes = Cgroups.Folders(container.File.Cgroup).SelectMany(folder => File.ReadAllLines(Path.Combine(folder, "cgroup.procs"))).ToHashSet(StringComparer.Ordinal);
        using var ps = Process.Start(new ProcessStartInfo("ps", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = ps.StandardError.ReadToEndAsync(cancellationToken);
        var lines = (await ps.StandardOutput.ReadToEndAsync(cancellationToken)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await ps.WaitForExitAsync(cancellationToken);
        var titles = lines.Length > 0 ? lines[0].Split(' ', StringSplitOptions.RemoveEmptyEntries) : [];
        var column = Array.IndexOf(titles, "PID");
        if (ps.ExitCode != 0 || column < 0)
        {
            throw new ContainerException(ps.ExitCode != 0 ? $"ps: {(await error).Split('\n', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault()}" : "Couldn't find PID field in ps output");
        }

        // The last column may have spaces.
        return [titles, .. lines.Skip(1).Select(line => line.Split(' ', titles.Length, StringSplitOptions.RemoveEmptyEntries)).Where(cells => processes.Contains(cells[column]))];
    }

    public async Task<IAttachedProcess> StartAsync(Container container, ExecRequest request, CancellationToken cancellationToken)
    {
        if (!container.IsRunning)
        {
            throw new ContainerException($"Container {container.Id} is not running", ContainerError.Conflict);
        }

        var path = await WriteExecAsync(container, $"exec-{Guid.NewGuid():N}.json", request.Command, Change, cancellationToken);
        var terminalSocket = request.HasTerminal ? Path.Combine(options.RunFolder, $"tty-{Guid.NewGuid().ToString("N")[..12]}") : null;
        return await ContainerExec.StartAsync(runtime.Value, container, path, terminalSocket, cancellationToken);

        void Change(JsonObject process)
        {
            process["terminal"] = request.HasTerminal;
            var environment = process["env"]!.AsArray();
            foreach (var entry in (string[])[.. request.HasTerminal ? ["TERM=xterm"] : Array.Empty<string>(), .. request.Environment])
            {
                environment.Add((JsonNode)JsonValue.Create(entry)!);
            }

            if (request.WorkingFolder.Length > 0)
            {
                process["cwd"] = request.WorkingFolder;
            }

            if (request.User.Length > 0)
            {
                var resolved = ContainerUser.Resolve(maker.ViewOf(container), request.User, []);
                process["user"] = new JsonObject { ["uid"] = resolved.Uid, ["gid"] = resolved.Gid };
            }

            if (request.IsPrivileged)
            {
                process["capabilities"] = new JsonObject { ["bounding"] = All(), ["effective"] = All(), ["permitted"] = All(), ["inheritable"] = All() };
                process.Remove("apparmorProfile");
            }
        }

        static JsonArray All() => new([.. ContainerCapabilities.Everything().Select(c => (JsonNode)JsonValue.Create(c)!)]);
    }

    public async Task<(int ExitCode, string Output)> RunAsync(Container container, ExecRequest request, CancellationToken cancellationToken)
    {
        await using var process = await StartAsync(container, request with { HasTerminal = false, IsPrivileged = false }, cancellationToken);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var tail = new OutputTail();
        var reading = Task.WhenAll(tail.ReadAsync(process.Output, long.MaxValue, ending.Token), tail.ReadAsync(process.Error!, long.MaxValue, ending.Token));
        await process.EndInputAsync();
        var exitCode = await process.WaitAsync(cancellationToken);

        // A child that it has left behind may keep the pipes open.
        ending.CancelAfter(TimeSpan.FromSeconds(1));
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (exitCode, tail.ToString());
    }

    public async Task<(int ExitCode, string Output)> ProbeAsync(Container container, IReadOnlyList<string> command, CancellationToken cancellationToken)
    {
        var path = await WriteExecAsync(container, "health.json", command, static _ => { }, cancellationToken);
        return await runtime.Value.RunAsync(
            ["exec", "--process", path, container.Id], cancellationToken, container.File.Config.Spec.OomScoreAdj);
    }

    private static async Task<string> WriteExecAsync(
        Container container, string name, IReadOnlyList<string> command, Action<JsonObject> change, CancellationToken cancellationToken)
    {
        var process = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(container.Folder, "process.json"), cancellationToken))!.AsObject();
        change(process);
        process["args"] = new JsonArray([.. command.Select(a => (JsonNode)JsonValue.Create(a)!)]);
        var path = Path.Combine(container.Folder, name);
        await File.WriteAllTextAsync(path, process.ToJsonString(), cancellationToken);
        return path;
    }
}
