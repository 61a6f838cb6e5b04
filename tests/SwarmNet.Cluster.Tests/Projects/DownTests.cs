namespace SwarmNet.Cluster.Tests.Projects;

/// <summary><c>down</c>, and the volumes that it and <c>up -V</c> set aside.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
[Category("Long")]
public sealed class DownTests
{
    /// <summary>A web server takes longer to stop than the database. The image fills the volumes at <c>/etc</c>.</summary>
    private const string Shop = """
        services:
          db:
            image: busybox
            command: sh -c 'trap "echo db >>/state/stops; exit" TERM; sleep 1d & wait'
            volumes: ["data:/etc", "./state:/state", "lent:/lent", "theirs:/theirs"]
          web:
            image: busybox
            command: sh -c 'trap "sleep 1; echo web >>/state/stops; exit" TERM; sleep 1d & wait'
            volumes: [/etc, "./state:/state"]
            depends_on: [db]
            deploy: {replicas: 2}
        volumes:
          data: {labels: {kind: rows}}
          lent: {external: true}
          theirs: {name: theirs}
        """;

    private const string Tools = """
        x-tool: &tool {image: localhost/tool, command: sleep 1d, stop_grace_period: 1h, volumes: ["pipe:/pipe"]}
        services: {reader: *tool, writer: *tool}
        volumes:
          pipe: {driver_opts: {type: tmpfs, device: tmpfs}}
        """;

    private const string Database = """
        x-standby-copies: {every: 5s}
        services:
          db: {image: busybox, command: sleep 1d, stop_signal: SIGKILL, volumes: ["data:/data"]}
        volumes: {data: {}}
        """;

    [Test]
    public async Task Down_removes_what_it_names_in_order_and_sets_only_the_projects_volumes_aside()
    {
        await using var lab = await LabHarness.UpAsync(2, "down", engine: "own");
        await lab.InitAsync(2);
        using var project = new LabProject(lab);
        project.Write("compose.yaml", Shop);
        (await lab.SwarmAsync("node2", "volume", "create", "lent")).Ok();
        (await lab.SwarmAsync("node2", "volume", "create", "--label", "com.docker.stack.namespace=other", "theirs")).Ok();
        Assert.That(await RunAsync(project, "up -d"), Does.Contain("swarm project cp reaches them):\n  ./state (db:/state)"));
        await AssertToolsComeAndGoAloneAsync(project);

        await project.InAsync("db.1", "touch /etc/mark /lent/mark /theirs/mark");
        await project.InAsync("web.2", "touch /etc/mark");
        (await project.SwarmAsync(
            "service", "create", "-d", "--no-resolve-image", "--name=guest", "--replicas=0", "--network=shop_default", "busybox")).Ok();
        var output = await RunAsync(project, "down -v");
        Assert.That(output, Does.Contain("keeping network shop_default").And.Contain("keeping volume theirs, because it belongs to other"));
        Assert.That((await lab.SwarmAsync("node2", "volume", "prune", "-af")).Ok().Output, Does.Not.Contain("set-aside"));
        await RunAsync(project, "up -d");
        Assert.That(
            await project.InAsync("db.1", "echo /*/mark /etc/pass* $(cat /state/stops)"),
            Is.EqualTo("/lent/mark /theirs/mark /etc/passwd web web db"));
        await project.InAsync("web.2", "[ ! -e /etc/mark ]");

        await RunAsync(project, "-p shop down -v -t 0");
        await FollowAsync(lab, project, output);
        Assert.That((await lab.SwarmAsync("node2", "volume", "inspect", "-f", "{{.Labels.kind}}", "shop_data")).Ok().Text, Is.EqualTo("rows"));
        await RunAsync(project, "up -d");
        await project.InAsync("web.2", "[ -e /etc/mark ]");

        await RunAsync(project, "up -d -V web");
        await project.InAsync("web.2", "[ ! -e /etc/mark ] && [ -e /etc/passwd ]");
        await project.InAsync("db.1", "[ -e /etc/mark ]");
        Assert.That((await StatusesAsync(project)).Count(status => status == "set aside"), Is.EqualTo(5));
    }

    private static async Task AssertToolsComeAndGoAloneAsync(LabProject project)
    {
        project.Write("tools.yaml", Tools);
        (await project.SwarmAsync("image", "import", "-c", "ENV TOOL=1", await LabHarness.ImageAsync(), "localhost/tool")).Ok();
        await RunAsync(project, "-f tools.yaml up -d");
        await project.InAsync("writer.1", "touch /pipe/message");
        Assert.That(await project.InAsync("reader.1", "ls /pipe"), Is.EqualTo("message"));
        (await project.SwarmAsync("down", "-f", "tools.yaml", "-t", "0", "--rmi", "all")).Ok();
        Assert.That((await project.SwarmAsync("service", "ls", "--format", "{{.Name}}")).Ok().Lines, Is.EqualTo(["shop_db", "shop_web"]));
        Assert.That((await project.SwarmAsync("image", "ls", "--cluster")).Ok().Lines.Skip(1), Has.All.Contains("busybox"));
    }

    /// <summary>Runs the printed commands, which get the data back and then free its room.</summary>
    private static Task FollowAsync(LabHarness lab, LabProject project, string output) => project.ShellAsync(string.Join('\n',
    [
        $$"""swarm() { '{{project.Binary}}' -H 'unix://{{lab.Socket(project.Manager)}}' "$@"; }""",
        .. output.Split('\n').Where(line => line.StartsWith("  swarm ", StringComparison.Ordinal)),
    ]));

    private static async Task<string[]> StatusesAsync(LabProject project) =>
        [.. (await project.SwarmAsync("volume", "ls", "--cluster", "--format", "{{.Status}}")).Ok().Lines.Select(line => line.Split(" (")[0])];

    private static async Task<string> RunAsync(LabProject project, string words) =>
        (await project.SwarmAsync(["project", .. words.Split(' ')])).Ok().Error;
}
