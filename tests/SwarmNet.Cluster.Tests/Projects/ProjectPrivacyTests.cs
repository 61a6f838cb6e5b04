using static SwarmNet.Cluster.Tests.Projects.ProjectTests;

namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>What a project's files close stays closed, and their passwords stay private.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
[Category("Long")]
public sealed class ProjectPrivacyTests
{
    private const string Idle = "stop_signal: SIGKILL, deploy: {update_config: {monitor: 1s}}";

    [Test]
    public async Task A_network_becomes_internal_and_a_deleted_key_goes()
    {
        await using var lab = await StartAsync("confine");
        using var project = new LabProject(lab);
        project.Write("compose.yaml", Files("attachable: true"));
        await project.ShellAsync("mkdir conf; echo '*.key' >.gitignore; printf 1 >conf/site; printf 1 >conf/tls.key; commit");
        (await project.SwarmAsync("up")).Ok();
        Assert.That(await project.InAsync("web.1", "printf kept >/data/file; ip route"), Does.Contain("default"));
        (await project.SwarmAsync("service", "update", "-d", "--accept-from", "none", "shop_web")).Ok();
        (await project.SwarmAsync("service", "create", "-d", "--name", "other", "--network", "shop_default", "--replicas", "0",
            "--no-resolve-image", "localhost/busybox")).Ok();

        project.Write("compose.yaml", Files("attachable: true, internal: true"));
        Assert.That(await project.RefusalAsync("up"), Does.Contain("in use by service other").And.Contain("Nothing was deployed"));
        (await project.SwarmAsync("service", "rm", "other")).Ok();
        Assert.That(await project.RefusalAsync("stack", "deploy", "-c", "compose.yaml", "shop"), Does.Contain("it is not internal"));
        Assert.That(
            (await project.SwarmAsync("up", "--dry-run")).Output,
            Does.Contain("network shop_default: recreate").And.Contain("restarts shop_web.1"));

        await project.ShellAsync("rm conf/tls.key");
        Assert.That((await project.SwarmAsync("up")).Ok().Error, Does.Contain("Recreating network shop_default"));
        Assert.That(await project.InAsync("web.1", "ip route | grep default; ls /conf; cat /data/file"), Is.EqualTo("site\nkept"));
        var again = (await project.SwarmAsync("up")).Ok();
        Assert.That(again.Output + again.Error, Does.Contain("shop_web is up to date").And.Contain("Keeping swarmnet.accept-from"));
        (await project.SwarmAsync("service", "update", "-d", "--label-rm", "swarmnet.accept-from", "shop_web")).Ok();
        var labels = (await project.SwarmAsync("service", "inspect", "-f", "{{.Spec.Labels}}", "shop_web")).Ok();
        Assert.That(labels.Text, Does.Not.Contain("accept"));

        static string Files(string network) => $$$"""
            services:
              web: {image: localhost/busybox, command: sleep 1000, {{{Idle}}}, volumes: ["data:/data", "./conf:/conf:ro"]}
            volumes: {data: {}}
            networks: {default: { {{{network}}} }}
            """;
    }

    [Test]
    public async Task No_password_is_in_output_logs_or_process_lists()
    {
        var marker = $"marker{Guid.NewGuid():N}";
        await using var lab = await StartAsync("marker");
        using var project = new LabProject(lab);
        project.Write("Dockerfile", "FROM localhost/busybox\nARG TOKEN\nRUN sleep 1 && echo \"$https_proxy\" >/proxy\n");
        project.Write("compose.yaml", $$$"""
            services:
              web:
                <<: {{{{Idle}}}}
                build: {context: ., network: none, args: {TOKEN: "${PASS}", https_proxy: "http://me:${PASS}|&\\1@127.0.0.1:1"}}
                command: sleep 1000
                environment: {DIRECT: "${PASS}"}
                env_file: web.env
                labels: {proxy.basicauth: "${PASS}"}
                secrets: [file, variable]
                configs: [inline]
            secrets: {file: {file: ./token}, variable: {environment: PASS}}
            configs: {inline: {content: "${PASS}"}}
            """);

        List<string> seen = [];
        foreach (var password in (string[])[marker + "a", marker + "b"])
        {
            project.Write(".env", $"PASS={password}\n");
            project.Write("web.env", $"FROM_FILE={password}\n");
            project.Write("token", password);
            await WatchAsync("up", "--dry-run");
            await WatchAsync("up");
        }

        Assert.That(await project.InAsync("web.1", "cat /proxy"), Is.EqualTo($@"http://me:{marker}b|&\1@127.0.0.1:1"));
        project.Write("bad.yaml", $"services: {{web: {{image: localhost/busybox, environment: ['A={{{{{marker}}}}}']}}}}");
        project.Write("worse.yaml", $"services: {{web: {{image: localhost/busybox, environment: 'A={marker}'}}}}");
        await WatchAsync("stack", "deploy", "--resolve-image", "never", "-c", "bad.yaml", "other");
        await WatchAsync("stack", "deploy", "-c", "worse.yaml", "other");
        await WatchAsync("stack", "history", "shop");
        await WatchAsync("service", "ps", "--no-trunc", "shop_web");
        await WatchAsync("why", "shop_web");
        await WatchAsync("events", "--since", "1", "--until", $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}");
        var logs = Directory.GetDirectories(lab.Folder).SelectMany(node => Directory.GetFiles(node, "*.log"));
        seen.AddRange(logs.SelectMany(File.ReadLines));

        Assert.That(seen, Has.Some.Contains("Env[DIRECT]").And.Some.Contains("--iidfile").And.Some.Contains("not a valid template"));

        // Docker's events of containers have their labels.
        var lines = seen.Select(line => line.Replace($"proxy.basicauth={marker}", "", StringComparison.Ordinal));
        Assert.That(lines.Where(line => line.Contains(marker, StringComparison.Ordinal)).Distinct(), Is.Empty);

        async Task WatchAsync(params string[] command)
        {
            var running = project.SwarmAsync(command);
            HashSet<string> processes = [];
            while (await Task.WhenAny(running, Task.Delay(100)) != running)
            {
                processes.UnionWith(Directory.GetDirectories("/proc").Select(ArgumentsOf));
            }

            seen.AddRange([.. processes, .. (await running).Output.Split('\n'), .. (await running).Error.Split('\n')]);
        }
    }

    private static string ArgumentsOf(string process)
    {
        try
        {
            return File.ReadAllText($"{process}/cmdline");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // It has ended, or is no process.
            return "";
        }
    }
}
