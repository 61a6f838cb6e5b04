using SwarmNet.Engine.Tests;

namespace SwarmNet.Cluster.Tests;

/// <summary>An application from its source, on three managers of which only the first has ever had its base image.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class DeployTests
{
    private const string Compose = """
        services:
          web:
            image: localhost/app
            build: .
            command: httpd -f -h /var/www
            stop_signal: SIGKILL
            ports: ["80:80"]
            secrets: [token]
            depends_on: {migrate: {condition: service_completed_successfully}}
            healthcheck: {interval: 500ms, start_period: 1m}
            deploy:
              x-health-http: 80/index.html
              x-accept-from: web
              placement: {constraints: [node.hostname == node1]}
              update_config: {order: start-first, monitor: 1s}
              rollback_config: {monitor: 1s}
          migrate:
            image: localhost/app
            command: sh -c 'echo migrating to $$(cat /var/www/index.html); ! grep -q bad /var/www/index.html'
            deploy: {mode: replicated-job, restart_policy: {condition: none}, placement: {constraints: [node.hostname == node1]}}
        secrets:
          token: {file: Dockerfile}
        """;

    [Test]
    public async Task An_application_is_built_migrated_rolled_back_and_outlives_the_manager_that_built_it()
    {
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "scripts", "install-packages.sh"), ["buildah"], 600)).Ok();
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder["compose.yaml"], Compose);
        await File.WriteAllTextAsync(folder["Dockerfile"], "FROM base\nCOPY index.html /var/www/\n");
        await using var lab = await LabHarness.SwarmAsync(3, "deploy", managers: 3, engine: "own");
        await File.WriteAllTextAsync(folder["only"], "on node1");
        (await CommandResult.RunAsync("cp", [await LabHarness.ImageAsync(), folder["base.tar"]])).Ok();
        (await CommandResult.RunAsync("tar", ["-C", folder.Path, "-rf", folder["base.tar"], "only"])).Ok();
        (await lab.OnAsync("node1", "swarm", "image", "import", folder["base.tar"], "base")).Ok();

        (await DeployAsync("v1")).Ok();
        var first = await ImageAsync("node1");
        var copies = (await lab.OnAsync("node1", "swarm", "images", "--cluster", "--no-trunc")).Ok().Lines;
        Assert.That(copies.Count(line => line.Contains(first.Split('@')[1], StringComparison.Ordinal)), Is.GreaterThanOrEqualTo(2));
        Assert.That((await lab.OnAsync("node1", "swarm", "ps", "--filter", "name=^shop_web")).Ok().Text, Does.Contain("(healthy)"));
        Assert.That((await DeployAsync("v1", "--detach")).Ok().Output, Does.Not.Contain("Updating"));

        var updated = (await DeployAsync("v2")).Ok();
        Assert.That(updated.Output + updated.Error, Does.Contain("the job runs again").And.Contain("shop_migrate: 1/1 complete"));
        var failed = await DeployAsync("bad");
        Assert.That(failed.ExitCode, Is.EqualTo(1));
        Assert.That(failed.Error, Does.Contain("| migrating to bad").And.Contain("shop_web: update rolled back"));

        // Only the service itself may connect to it, and the command counts as the service.
        var once = await lab.OnAsync(
            "node2", "swarm", "service", "run", "shop_web", "--", "sh", "-c",
                "timeout 20 wget -qO- web; head -1 /run/secrets/token >&2; exit 7");
        Assert.That((once.ExitCode, once.Text, once.Error.Trim()), Is.EqualTo((7, "v2", "FROM base")));

        (await lab.OnAsync("node1", "swarm", "service", "rollback", "--detach", "shop_web")).Ok();
        Assert.That(await ImageAsync("node1"), Is.EqualTo(first));
        await lab.PageAsync("http://10.77.0.12/", "v1");

        // One of the other two has no copy yet.
        (await lab.LabAsync(60, "stop", "--power-off", "node1")).Ok();
        await LabHarness.UntilAsync(
            async () => (await lab.NodesAsync("node2")).Select(node => node.Split(' ')[1]).SequenceEqual(["Down", "Ready", "Ready"]),
            "node1 is down, and a new leader has heard from the others");
        (await lab.OnAsync(
            "node2", "swarm", "service", "update", "--detach", "--replicas", "2", "--constraint-rm", "node.hostname == node1", "shop_web"))
                .Ok();
        await lab.ReplicasAsync("shop_web", "2/2", manager: "node2");
        foreach (var node in new[] { "node2", "node3" })
        {
            Assert.That((await lab.OnAsync(node, "swarm", "image", "inspect", first)).ExitCode, Is.Zero, node);
        }

        await lab.PageAsync("http://10.77.0.13/", "v1");

        async Task<CommandResult> DeployAsync(string version, params string[] flags)
        {
            await File.WriteAllTextAsync(folder["index.html"], version + "\n");
            return await lab.OnAsync("node1", 300, ["swarm", "stack", "deploy", "--build", .. flags, "-c", folder["compose.yaml"], "shop"]);
        }

        async Task<string> ImageAsync(string node) =>
            (await lab.OnAsync(node, "swarm", "service", "inspect", "-f", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", "shop_web")).Ok()
                .Text;
    }
}
