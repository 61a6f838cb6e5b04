using SwarmNet.Linux;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>The Compose project <c>shop</c>. It is below <c>/run</c>, of which each lab host has its own, so no host can see it.</summary>
internal sealed class LabProject(LabHarness lab, string top = "/run") : IDisposable
{
    public string Folder { get; set; } = Directory.CreateDirectory($"{top}/swarmnet-{lab.Name}/shop").FullName;

    /// <summary>The Docker that the command takes for this machine's.</summary>
    public string DockerHost { get; init; } = "unix:///run/no-docker.sock";

    public string Top => $"{top}/swarmnet-{lab.Name}";

    /// <summary>The client.</summary>
    public string Binary { get; set; } = LabHarness.Binary;

    public string Manager { get; set; } = "node1";

    public string this[string name] => Path.Combine(Folder, name);

    public void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(this[name])!);
        File.WriteAllText(this[name], text);
    }

    /// <summary>Runs <c>swarm</c> in the project's folder.</summary>
    public Task<CommandResult> SwarmAsync(params string[] arguments) => CommandResult.RunAsync(
        "env", ["-C", Folder, $"PWD={Folder}", $"DOCKER_HOST={DockerHost}", Binary, "-H", "unix://" + lab.Socket(Manager), .. arguments], 300);

    /// <summary>Runs a client of <see cref="DockerHost"/> in the project's folder.</summary>
    public Task<CommandResult> OnDockerAsync(params string[] command) =>
        CommandResult.RunAsync("env", ["-C", Folder, $"DOCKER_HOST={DockerHost}", .. command], 600);

    /// <summary>Runs <c>swarm up</c> so that it sees the engine's folders where the engine's host has them.</summary>
    public Task<CommandResult> UpBesideAsync(StockEngine docker, params string[] arguments) => OnDockerAsync(
    [
        "unshare", "--mount", "sh", "-c", "mount --bind \"$0/data\" /var/lib/docker && exec \"$@\"", docker.Folder,
        Binary, "-H", "unix://" + lab.Socket(Manager), "up", .. arguments,
    ]);

    /// <summary>Runs a script in the project's folder, in which <c>commit</c> commits everything.</summary>
    public async Task ShellAsync(string script) => (await CommandResult.RunAsync("env", ["-C", Folder, "sh", "-ec", $$"""
        git() { command git -c 'safe.directory=*' -c user.name=test -c user.email=test@example.com "$@"; }
        commit() { git init -q && git add -A && git commit -qm "$PWD"; }
        {{script}}
        """])).Ok();

    /// <summary>The error of a command that must be refused.</summary>
    public async Task<string> RefusalAsync(params string[] arguments)
    {
        var result = await SwarmAsync(arguments);
        Assert.That(result.ExitCode, Is.EqualTo(1), result.Output + result.Error);
        return result.Error;
    }

    /// <summary>The output of a shell command in a task, such as <c>app.1</c>.</summary>
    public async Task<string> InAsync(string task, string command) => (await SwarmAsync("exec", $"shop_{task}", "sh", "-c", command)).Ok().Text;

    /// <summary>The nodes of the running tasks of these services.</summary>
    public async Task<string[]> NodesOfAsync(params string[] services) =>
        [.. (await SwarmAsync(["service", "ps", "--format", "{{.Node}} {{.CurrentState}}", .. services.Select(name => $"shop_{name}")]))
            .Ok().Lines.Select(line => line.Split(' ')).Where(words => words[1] == "Running").Select(words => words[0])];

    public void Dispose() => FileTree.Remove(Top);
}
