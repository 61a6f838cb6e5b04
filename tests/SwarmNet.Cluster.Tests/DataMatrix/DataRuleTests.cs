using System.Text.RegularExpressions;
using SwarmNet.Cluster.Tests.Projects;

namespace SwarmNet.Cluster.Tests.DataMatrix;

/// <summary>Real programs and real hosts live through the rules for what is data.</summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable(ParallelScope.All)]
public sealed class DataRuleTests
{
    private const string Url = "http://10.77.0.11:8080";

    // The image is busybox, and the servers come from the machine.
    private const string Machine = "'/usr:/usr:ro', '/lib:/lib:ro', '/lib64:/lib64:ro', '/etc/passwd:/etc/passwd:ro'";
    private const string Postgres = "/usr/lib/postgresql/15/bin";

    [Test]
    public async Task A_JVM_with_a_volume_at_tmp_loses_no_request_in_an_update_and_fails_over()
    {
        await InstallAsync("openjdk-17-jdk-headless");
        await using var lab = await StartAsync("data-jvm", "/tmp");
        using var project = new LabProject(lab);
        project.Write("Server.java", """
            public class Server {
                public static void main(String[] arguments) throws Exception {
                    var server = com.sun.net.httpserver.HttpServer.create(new java.net.InetSocketAddress(80), 0);
                    var page = arguments[0].getBytes();
                    server.createContext("/", one -> {
                        one.sendResponseHeaders(200, page.length);
                        one.getResponseBody().write(page);
                        one.close();
                    });
                    java.io.File.createTempFile("upload", null);
                    server.start();
                }
            }
            """);
        Task<CommandResult> DeployJavaAsync(int release) => DeployAsync(project, $$"""
            services:
              web:
                image: localhost/app
                command: [sh, -c, "exec /usr/lib/jvm/java-17-openjdk-*/bin/java /Server.java {{release}}"]
                environment: {LD_LIBRARY_PATH: /usr/lib/jvm/java-17-openjdk-amd64/lib}
                volumes: [{{Machine}}, "/etc/java-17-openjdk:/etc/java-17-openjdk:ro"]
                configs: [{source: server, target: /Server.java}]
                ports: ["8080:80"]
                healthcheck: {test: busybox wget -qO- 127.0.0.1, interval: 1s, start_period: 2m}
                deploy: {update_config: {order: start-first}, placement: {constraints: [node.role==worker]} }
            configs: {server: {file: Server.java} }
            """);
        (await DeployJavaAsync(1)).Ok();
        var update = DeployJavaAsync(2);
        List<string> pages = [];
        while (!update.IsCompleted)
        {
            pages.AddRange(await lab.CurlAsync(Url, 1));
        }

        Assert.That(((await update).Ok().Error, pages[0], pages[^1]), Is.EqualTo(("", "1", "2")));
        Assert.That(await project.InAsync("web.1", "ls /tmp"), Does.Contain("hsperfdata_root"));
        await PowerOffAsync(lab, await NodeOfAsync(project, "shop_web"));
        await lab.PageAsync(Url, "2");
    }

    [Test]
    public async Task PostgreSQL_in_its_images_volume_gets_a_named_one_by_the_refusals_commands_and_outlasts_its_stack()
    {
        await InstallAsync("postgresql-15");
        await using var lab = await StartAsync("data-postgres", "/data");
        using var project = new LabProject(lab);
        Task<CommandResult> DeployDatabaseAsync(string mount) => DeployAsync(project, $$"""
            services:
              db:
                image: localhost/app
                command:
                  - sh
                  - -ec
                  - |
                    busybox chown 65534 /data; busybox chmod 700 /data
                    as='/usr/bin/setpriv --reuid=65534 --regid=65534 --clear-groups'
                    [ -e /data/PG_VERSION ] || $$as {{Postgres}}/initdb -N -A trust --no-locale -D /data
                    exec $$as {{Postgres}}/postgres -D /data -h 127.0.0.1 -k /data
                stop_signal: SIGINT
                volumes: [{{Machine}}{{mount}}]
                healthcheck: {test: busybox test -S /data/.s.PGSQL.5432, interval: 1s, start_period: 2m}
            volumes: {rows: {} }
            """);
        Task<string> QueryAsync(string sql) => project.InAsync("db.1", $"{Postgres}/psql -h 127.0.0.1 -U nobody postgres -Atqc \"{sql}\"");
        (await DeployDatabaseAsync("")).Ok();
        await QueryAsync("create table t as select 42");

        var refused = await DeployDatabaseAsync(", 'rows:/data'");
        Assert.That((refused.ExitCode, await QueryAsync("table t")), Is.EqualTo((1, "42")), refused.Error);
        foreach (Match command in Regex.Matches(refused.Error, "`([^`]+)`"))
        {
            await project.ShellAsync($"swarm() {{ {LabHarness.Binary} -H unix://{lab.Socket("node1")} \"$@\"; }}\n"
                + command.Groups[1].Value.Replace("NEW_VOLUME", "shop_rows"));
        }

        (await DeployDatabaseAsync(", 'rows:/data'")).Ok();
        (await project.SwarmAsync("service", "start", "shop_db")).Ok();
        Assert.That(await QueryAsync("table t"), Is.EqualTo("42"));

        var node = await NodeOfAsync(project, "shop_db");
        (await project.SwarmAsync("stack", "rm", "shop")).Ok();
        async Task<string> SetAsideAsync() => (await lab.SwarmAsync(node, "volume", "ls", "-q", "-f", "name=set-aside")).Ok().Text;
        await LabHarness.UntilAsync(async () => await SetAsideAsync() != "", "the anonymous volume is set aside");
        (await lab.SwarmAsync(node, "volume", "prune", "-af")).Ok();
        Assert.That(await SetAsideAsync(), Does.StartWith("shop_db.1-data.set-aside-"));
        (await lab.SwarmAsync(node, "volume", "prune", "-f", "--filter", "until=0s")).Ok();
        Assert.That((await lab.SwarmAsync(node, "volume", "ls", "-q")).Ok().Text, Is.EqualTo("shop_rows"));
    }

    [Test]
    public async Task A_project_fails_over_unless_a_task_has_changed_its_path_or_its_images_volume()
    {
        await using var lab = await StartAsync("data-project", "/data");
        using var project = new LabProject(lab);
        string[] names = ["idle", "edits", "writes"];
        Array.ForEach(names, name => project.Write($"{name}.conf", "sent"));
        project.Write("compose.yaml", "services:\n" + string.Concat(names.Select(name => $$"""
              {{name}}:
                image: localhost/app
                command: sleep 1d
                stop_signal: SIGKILL
                restart: always
                volumes: ["./{{name}}.conf:/app.conf"]

            """)));
        (await project.SwarmAsync("node", "update", "--availability", "pause", "node1")).Ok();
        (await project.SwarmAsync("node", "update", "--availability", "pause", "node3")).Ok();
        (await project.SwarmAsync("up", "--wait")).Ok();
        await project.InAsync("edits.1", "echo edited >/app.conf");
        await project.InAsync("writes.1", "echo row >/data/rows");
        (await project.SwarmAsync("node", "update", "--availability", "active", "node3")).Ok();

        // The node reports a write within two seconds.
        await Task.Delay(TimeSpan.FromSeconds(5));
        await PowerOffAsync(lab, "node2");
        await LabHarness.UntilAsync(async () => await NodeOfAsync(project, "shop_idle") == "node3", "the idle service runs on node3");
        Assert.That(await project.InAsync("idle.1", "cat /app.conf"), Is.EqualTo("sent"));
        Assert.That((await project.SwarmAsync("why", "shop_edits")).Output, Does.Contain("waiting for volume"));
        Assert.That((await project.SwarmAsync("why", "shop_writes")).Output, Does.Contain("waiting for volume"));
    }

    [Test]
    public async Task No_prune_deletes_what_a_short_lived_service_has_written()
    {
        await using var lab = await LabHarness.SwarmAsync(1, "data-short");
        var mounts = Enumerable.Range(0, 100).SelectMany(number => (string[])["--mount", $"source=v{number},target=/v/{number}"]);
        const string Program = "for v in /v/*; do echo 1 >$v/f; done; echo done";
        (await lab.SwarmAsync("node1", ["service", "create", "-d", "--name", "brief", .. mounts, "busybox", "sh", "-c", Program])).Ok();
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "service", "logs", "--raw", "brief")).Text != "", "it has written");
        (await lab.SwarmAsync("node1", "service", "rm", "brief")).Ok();
        await LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node1", "ps", "-aq")).Ok().Text == "", "its containers are gone");
        (await lab.SwarmAsync("node1", "volume", "prune", "-af")).Ok();
        Assert.That((await lab.SwarmAsync("node1", "volume", "ls", "-q")).Ok().Text.Split('\n'), Has.Length.EqualTo(100));
    }

    [Test]
    public async Task A_database_leaves_a_drained_host_that_has_more_volumes_than_one_report_lists()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "data-many");
        using var project = new LabProject(lab);
        (await project.SwarmAsync("node", "update", "--availability", "pause", "node1")).Ok();
        string[] idle = ["--stop-signal", "KILL", "busybox", "sleep", "1d"];
        foreach (var batch in Enumerable.Range(0, 1010).Chunk(101))
        {
            string[] mounts = [.. batch.SelectMany(number => (string[])["--mount", $"source=a{number},target=/v/{number}"])];
            await lab.ServeAsync("node1", $"many{batch[0]}", "1/1", [.. mounts, .. idle]);
            (await project.SwarmAsync("service", "scale", "-d", $"many{batch[0]}=0")).Ok();
        }

        await lab.ServeAsync("node1", "shop_db", "1/1", ["--mount", "source=rows,target=/data", .. idle]);
        await project.InAsync("db.1", "echo 42 >/data/row");
        (await project.SwarmAsync("node", "update", "--availability", "active", "node1")).Ok();
        (await project.SwarmAsync("node", "update", "--availability", "drain", "node2")).Ok();
        Assert.That((await NodeOfAsync(project, "shop_db"), await project.InAsync("db.1", "cat /data/row")), Is.EqualTo(("node1", "42")));
    }

    [Test]
    public async Task After_an_upgrade_what_is_no_data_is_set_aside_and_hides_no_release()
    {
        await using var lab = await LabHarness.UpOfReleaseAsync(await EarlierRelease.BuildAsync(), 1, "data-upgrade");
        await lab.InitAsync(1);
        using var project = new LabProject(lab);
        var files = await LabHarness.ImageAsync();
        (await project.SwarmAsync("image", "import", "--change", "VOLUME /tmp /html /data", files, "localhost/app")).Ok();
        const string Program = "echo $HOSTNAME | busybox tee -a /tmp/lock >>/data/rows; busybox cp /bin/busybox /html; exec sleep 1d";
        await lab.ServeAsync("node1", "shop_app", "1/1", "--stop-signal", "KILL", "localhost/app", "sh", "-c", Program);
        async Task<string[]> VolumesAsync() => (await project.SwarmAsync("volume", "ls", "--cluster")).Ok().Text.Split('\n')[1..];
        await LabHarness.UntilAsync(async () => (await VolumesAsync()).Length == 3, "it keeps all three");

        (await lab.LabAsync(60, "stop", "node1")).Ok();
        await lab.StartAsync("node1");
        await lab.ReplicasAsync("shop_app", "1/1");

        // The node examines the volumes a second after it has adopted the task.
        await Task.Delay(TimeSpan.FromSeconds(5));
        (await project.SwarmAsync("service", "update", "-q", "--force", "shop_app")).Ok();
        Assert.That((await project.InAsync("app.1", "cat /tmp/lock /data/rows")).Split('\n'), Has.Length.EqualTo(3));
        await LabHarness.UntilAsync(
            async () => (await VolumesAsync()).Select(line => Regex.Match(line, @"shop_app\.1-(\w+)\.set-aside").Groups[1].Value)
                .Distinct().Order().SequenceEqual(["", "html", "tmp"]),
            "two are set aside",
            state: async () => string.Join('\n', await VolumesAsync()));
    }

    private static async Task InstallAsync(string package) =>
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/install-packages.sh", [package], 900)).Ok();

    /// <summary>Three hosts, whose manager has the image <c>localhost/app</c> with this <c>VOLUME</c>.</summary>
    private static async Task<LabHarness> StartAsync(string purpose, string volume)
    {
        var lab = await LabHarness.SwarmAsync(3, purpose);
        var files = await LabHarness.ImageAsync();
        (await lab.SwarmAsync("node1", "image", "import", "--change", $"VOLUME {volume}", files, "localhost/app")).Ok();
        return lab;
    }

    private static Task<CommandResult> DeployAsync(LabProject project, string file)
    {
        project.Write("stack.yaml", file);
        return project.SwarmAsync("stack", "deploy", "--detach=false", "-q", "-c", "stack.yaml", "shop");
    }

    private static async Task<string> NodeOfAsync(LabProject project, string service) =>
        (await project.SwarmAsync("service", "ps", "-f", "desired-state=running", "--format", "{{.Node}} {{.CurrentState}}", service)).Ok()
            .Text.Split(' ') is [var node, "Running", ..] ? node : "";

    private static async Task PowerOffAsync(LabHarness lab, string node) => (await lab.LabAsync(60, "stop", "--power-off", node)).Ok();
}
