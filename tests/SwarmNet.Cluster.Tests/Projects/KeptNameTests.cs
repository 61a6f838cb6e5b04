namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>Who resolves a task's kept names, and how they pass between releases.</summary>
[Category("Kernel")]
[Category("Long")]
public sealed class KeptNameTests
{
    private const string Compose = """
        x-common: &common {image: busybox, pull_policy: never, command: httpd -f -h /etc, stop_signal: KILL}
        services:
          db:
            <<: *common
            volumes: [/data]
            deploy: {placement: {constraints: [node.hostname==node2]}}
          web: {<<: *common, scale: 2}
        """;

    [Test]
    public async Task Replicas_a_staging_copy_and_an_unhealthy_task_have_the_right_names()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "names", engine: "own");
        using var project = new LabProject(lab);
        (await project.SwarmAsync("network", "create", "-d", "overlay", "common")).Ok();
        project.Write("compose.yaml", Compose);
        project.Write("compose.override.yaml", """
            networks: {common: {external: true}}
            services:
              db:
                networks: [default, common]
                healthcheck: {test: "[ ! -e /sick ]", interval: 1s, retries: 1}
                deploy: {x-reachable: always}
              web: {networks: [default, common]}
            """);
        (await project.SwarmAsync("up")).Ok();
        foreach (var (asker, other) in new[] { (1, 2), (2, 1) })
        {
            var answers = await project.InAsync($"web.{asker}", $"for i in 1 2 3 4 5; do wget -qO- shop-web-{other}/hostname; done | uniq");
            Assert.That(answers, Is.EqualTo(await project.InAsync($"web.{other}", "hostname")));
        }

        var name = await project.InAsync("db.1", "touch /sick; hostname");
        await LabHarness.UntilAsync(async () => (await project.SwarmAsync("why", "shop_db")).Text.Contains("it is unhealthy"), "why tells");
        Assert.That(await project.InAsync("web.1", "wget -qO- db/hostname"), Does.EndWith(name));
        Assert.That(
            (await project.SwarmAsync("project", "run", "--rm", "-T", "--no-deps", "db", "hostname")).Ok().Text, Is.Not.EqualTo(name));

        (await project.SwarmAsync("stack", "backup", "shop", "shop.tar")).Ok();
        (await project.SwarmAsync("stack", "restore", "--name", "copy", "shop.tar")).Ok();
        (await project.SwarmAsync("service", "start", "copy_db", "copy_web")).Ok();
        foreach (var stack in (string[])["shop", "copy"])
        {
            Assert.That(await InAsync($"{stack}_db.1", $"echo {stack} >/etc/stack; hostname"), Is.EqualTo(name));
            Assert.That(
                await InAsync($"{stack}_web.1", $"for i in $(seq 12); do wget -qO- {name}/stack 2>&1; done | uniq"), Is.EqualTo(stack));
            await AssertFindsItselfAsync(lab, $"{stack}_db", name);
        }

        async Task<string> InAsync(string task, string script) => (await project.SwarmAsync("exec", task, "sh", "-c", script)).Ok().Text;
    }

    /// <summary>The image has no client for sockets, so the machine's own asks from the container's namespace.</summary>
    private static async Task AssertFindsItselfAsync(LabHarness lab, string service, string name)
    {
        var id = (await lab.SwarmAsync("node2", "ps", "-q", "--filter", $"name={service}")).Ok().Text;
        var pid = (await lab.SwarmAsync("node2", "inspect", "-f", "{{.State.Pid}}", id)).Ok().Text;
        var found = await lab.OnAsync(
            "node2", "nsenter", "-u", "-t", pid, "curl", "-s", "--unix-socket", lab.Socket("node2"),
                $"http://docker/containers/{name}/json");
        Assert.That(found.Text, Does.StartWith($"{{\"Id\":\"{id}"));
    }
}
