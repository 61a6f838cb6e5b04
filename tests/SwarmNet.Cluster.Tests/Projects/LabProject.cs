using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>The Compose project <c>shop</c>. It is below <c>/run</c>, of which each lab host has its own, so no host can see it.</summary>
internal sealed class LabProject(LabHarness lab, string top = "/run") : IDisposable
{
    public string Folder { get; } = Directory.CreateDirectory($"{top}/swarmnet-{lab.Name}/shop").FullName;

    /// <summary>The Docker that the command takes for this machine's.</summary>
    public string DockerHost { get; init; } = "unix:///run/no-docker.sock";

    public string this[string name] => Path.Combine(Folder, name);

    public void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(this[name])!);
        File.WriteAllText(this[name], text);
    }

    /// <summary>Runs <c>swarm</c> in the project's folder against the first host.</summary>
    public Task<CommandResult> SwarmAsync(params string[] arguments) => CommandResult.RunAsync(
        "env", ["-C", Folder, $"DOCKER_HOST={DockerHost}", LabHarness.Binary, "-H", "unix://" + lab.Socket("node1"), .. arguments], 300);

    /// <summary>The output of a shell command in a task, such as <c>app.1</c>.</summary>
    public async Task<string> InAsync(string task, string command) => (await SwarmAsync("exec", $"shop_{task}", "sh", "-c", command)).Ok().Text;

    /// <summary>The nodes of the running tasks of these services.</summary>
    public async Task<string[]> NodesOfAsync(params string[] services) =>
        [.. (await SwarmAsync(["service", "ps", "--format", "{{.Node}} {{.CurrentState}}", .. services.Select(name => $"shop_{name}")]))
            .Ok().Lines.Select(line => line.Split(' ')).Where(words => words[1] == "Running").Select(words => words[0])];

    public void Dispose() => FileTree.Remove(Path.GetDirectoryName(Folder)!);
}
