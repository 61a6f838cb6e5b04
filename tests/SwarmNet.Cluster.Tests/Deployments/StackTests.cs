namespace SwarmNet.Cluster.Tests;

[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class StackTests
{
    private const string Shop = """
        x-quick: &quick {image: busybox, stop_grace_period: 100ms}
        services:
          db:
            <<: *quick
            command: sh -c 'sleep 2; echo rows > /tmp/index.html; exec httpd -f -h /tmp'
            healthcheck: {test: wget -qO- 127.0.0.1, interval: 1s, start_period: 2m, start_interval: 1s}
            networks: [back]
          migrate:
            <<: *quick
            command: wget -qO- db
            depends_on: {db: {condition: service_healthy}}
            networks: [back]
            deploy: {mode: replicated-job}
          web:
            <<: *quick
            command: sh -c 'grep broken /run/secrets/token && exit 3; exec httpd -f -h /run/secrets'
            depends_on: {migrate: {condition: service_completed_successfully}}
            ports: ["${PORT}:80"]
            secrets: [token]
            configs: [motd]
            deploy: {replicas: 1, update_config: {parallelism: 0, monitor: 3s, failure_action: rollback}, rollback_config: {parallelism: 0, monitor: 1s}}
        networks:
          back: {ipam: {config: [{subnet: 10.80.0.0/24}]}}
        secrets:
          token: {file: token}
        configs:
          motd: {content: costs 5$$}
        """;

    // Whatever both clients know, in other orders than they send it.
    private const string Classic = """
        version: "3.8"
        services:
          web:
            image: docker.io/library/busybox
            command: sh -c "sleep 1"
            environment: [B=2, A=1]
            ports: ["9002:82/udp", "9001:81", {target: 80, published: 9000, mode: host}]
            networks: {two: {aliases: [z, a]}, one: }
            volumes: ["data:/z:ro", "./:/a", {type: tmpfs, target: /t, tmpfs: {size: 4096}}]
            secrets: [z, {source: a, target: b, mode: 0400}]
            extra_hosts: ["z:192.0.2.1", "a:192.0.2.2"]
            cap_add: [NET_ADMIN, CHOWN]
            ulimits: {nproc: 5, nofile: {soft: 1, hard: 2}}
            healthcheck: {test: "true", interval: 1m30s}
            deploy:
              placement: {constraints: [node.labels.none == true]}
              resources: {limits: {cpus: "0.5", memory: 64M}}
              restart_policy: {delay: 1s}
              update_config: {delay: 1s}
        networks: {one: {attachable: true}, two: }
        volumes: {data: {labels: {a: b}}}
        secrets: {z: {file: token}, a: {file: token}}
        """;

    private LabHarness _lab = null!;

    [Test]
    public async Task A_stack_is_deployed_changed_exported_and_removed()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(2, "stack");
        Write(".env", "PORT=8080");
        Write("token", "one");
        string[] shop = ["--resolve-image", "never", "-c", Write("shop.yaml", Shop), "shop"];

        Assert.That((await StackAsync(2, ["plan", .. shop])).Text, Does.Contain("Plan: 7 to create. Tasks: 3 to start."));
        await StackAsync(0, ["deploy", .. shop]);
        await ServesAsync("one");

        var refused = await StackAsync(1, ["deploy", .. shop[..^1], "twin"]);
        Assert.That(refused.Error, Does.Contain("port '8080' is already in use").And.Contain("network twin_back").And.Contain("Nothing was deployed"));
        Assert.That(await ObjectsAsync("twin"), Is.Empty);

        await RepeatsAsync(shop);
        await FollowsAPlanAsync(shop);

        var export = await StackAsync(0, "export", "shop");
        Assert.That(export.Error, Is.Empty);
        Assert.That(export.Lines.Where(line => line.Contains("subnet", StringComparison.Ordinal)), Has.One.Items.And.All.Contains("10.80.0.0/24"));
        await StackAsync(0, "plan", "--resolve-image", "never", "-c", Write("export.yaml", export.Output));

        Write("token", "broken token\n");
        Assert.That((await StackAsync(1, ["deploy", .. shop])).Error, Does.Contain("rolled back").And.Contain("non-zero exit (3)").And.Contain("| broken token"));
        await ServesAsync("two");

        await StackAsync(0, "rm", "shop");
        Assert.That(await ObjectsAsync("shop"), Is.Empty);
        await StackAsync(0, ["deploy", "-d", .. shop]);

        var bundle = Write("hello.dab", """{"Version": "0.1", "Services": {"hello": {"Image": "busybox", "Args": ["httpd", "-f"], "Ports": [{"Protocol": "tcp", "Port": 80}]}}}""");
        await StackAsync(0, "deploy", "-d", "--prune", "--resolve-image", "never", "--file", bundle, "shop");
        await lab.ReplicasAsync("shop_hello", "1/1");
        Assert.That((await StackAsync(0, "services", "--format", "{{.Name}} {{.Ports}}", "shop")).Text, Is.EqualTo("shop_hello *:30000->80/tcp"));

        string[] classic = ["--resolve-image", "never", "-c", Write("classic.yaml", Classic), "classic"];
        (await lab.DockerAsync("node1", ["stack", "deploy", .. classic])).Ok();
        Assert.That((await StackAsync(0, ["plan", .. classic])).Text, Is.EqualTo("No changes."));
    }

    private async Task RepeatsAsync(string[] shop)
    {
        (await _lab.OnAsync("node1", "swarm", "service", "scale", "-d", "shop_web=2")).Ok();
        await _lab.ReplicasAsync("shop_web", "2/2");
        var tasks = (await StackAsync(0, "ps", "-q", "shop")).Lines;
        var again = await StackAsync(0, ["deploy", "-d", .. shop]);
        Assert.That(again.Lines, Has.Length.EqualTo(3).And.All.EndsWith("is up to date"));
        Assert.That(again.Error, Does.Contain("Keeping shop_web scaled to 2"));
        Assert.That((await StackAsync(0, "ps", "-q", "shop")).Lines, Is.EqualTo(tasks));
        Assert.That((await StackAsync(2, ["plan", .. shop, "-c", Write("more.yaml", "services: {web: {deploy: {replicas: 3}}}")])).Text, Does.Contain("Replicas: 2 -> 3"));
    }

    private async Task FollowsAPlanAsync(string[] shop)
    {
        var plan = Write("plan", "");
        Write("token", "two");
        Assert.That((await StackAsync(2, ["plan", "--reset-scale", "-o", plan, .. shop])).Text, Does.Contain("secret shop_token: update").And.Contain("restarts shop_web."));
        Assert.That(File.GetUnixFileMode(plan), Is.EqualTo(UnixFileMode.UserRead | UnixFileMode.UserWrite));
        Write("token", "not what was planned");

        (await _lab.OnAsync("node1", "swarm", "service", "update", "-d", "--label-add", "by=hand", "shop_db")).Ok();
        Assert.That((await StackAsync(1, "deploy", "--plan", plan)).Error, Does.Contain("service shop_db: Labels[by] (hidden)"));
        (await _lab.OnAsync("node1", "swarm", "service", "update", "-d", "--label-rm", "by", "shop_db")).Ok();
        await StackAsync(0, "deploy", "--plan", plan);
        await _lab.ReplicasAsync("shop_web", "1/1");
        await ServesAsync("two");
    }

    private Task ServesAsync(string token) => LabHarness.UntilAsync(
        async () => (await _lab.OnAsync("outside", "curl", "-sm", "2", "http://10.77.0.12:8080/token")).Text == token, $"the token is {token}");

    private async Task<string> ObjectsAsync(string stack) => string.Concat(await Task.WhenAll(new[] { "service", "network", "secret", "config" }.Select(async kind =>
        (await _lab.OnAsync("node1", "swarm", kind, "ls", "-q", "-f", $"label=com.docker.stack.namespace={stack}")).Ok().Text)));

    private async Task<CommandResult> StackAsync(int exitCode, params string[] arguments)
    {
        var result = await _lab.OnAsync("node1", ["swarm", "stack", .. arguments]);
        Assert.That(result.ExitCode, Is.EqualTo(exitCode), $"stack {string.Join(' ', arguments)}\n{result.Output}{result.Error}");
        return result;
    }

    private string Write(string name, string text)
    {
        File.WriteAllText(Path.Combine(_lab.Folder, name), text);
        return Path.Combine(_lab.Folder, name);
    }
}
