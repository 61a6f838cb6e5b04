using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests;

/// <summary>
/// Three Docker Engines become SwarmNet nodes under load, by the commands in <c>docs/migrate-from-docker.md</c>, and go back.
/// The stack uses host-mode ports and DNS round robin, because Docker's VIPs need IPVS, which not every kernel has.
/// </summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
[NonParallelizable]
public sealed class MigrationTests
{
    private const string Secret = "s3cret";
    private const string Data = "42 orders";
    private const string Nodes = "node ls --format '{{.Hostname}} {{.Status}}{{if .ManagerStatus}} manager{{end}}'";
    private const string Services = "service ls --format '{{.Name}} {{.Replicas}}'";

    // The image exists only on the hosts. "web" serves the secret, and relays the file in the volume of "db".
    private const string Stack = """
        version: "3.8"
        services:
          web:
            image: shop:1
            command: [sh, -c, "trap exit TERM; cp /run/secrets/token /var/www; httpd -f -p 80 -h /var/www & wait"]
            secrets: [token]
            configs: [{source: relay, target: /var/www/cgi-bin/orders, mode: 0555}]
            ports: [{target: 80, published: 8080, mode: host}]
            deploy: {mode: global, endpoint_mode: dnsrr}
          db:
            image: shop:1
            command: [sh, -c, "trap exit TERM; httpd -f -p 0.0.0.0:80 -h /data & wait"]
            volumes: ["data:/data"]
            deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.disk == fast ssd]}}
        secrets: {token: {external: true}}
        configs: {relay: {external: true}}
        volumes: {data: {}}
        """;

    private static readonly string[] _running = ["shop_db 1/1", "shop_web 3/3", "once 0/1 (1/1 completed)"];

    private MigrationHost[] _hosts = [];
    private MigrationLoad _web = null!;
    private MigrationLoad _db = null!;

    private MigrationHost Manager => _hosts[0];

    [Test]
    public async Task A_docker_swarm_is_migrated_under_load_and_can_go_back()
    {
        Assert.That(SwarmNet.Manager.Peers.StockEngine.Obstacle, Is.Null);
        await using var lab = await LabHarness.UpAsync(1, "migrate", engine: "own");
        await using var first = await MigrationHost.StartAsync(lab, "10.77.0.51");
        await using var second = await MigrationHost.StartAsync(lab, "10.77.0.52");
        await using var third = await MigrationHost.StartAsync(lab, "10.77.0.53");
        _hosts = [first, second, third];
        await DeployOnDockerAsync();
        var identity = await IdentityAsync("docker");

        using var client = NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns"));
        await using var web = _web = new MigrationLoad(client, "/token", [first.Address]);
        await using var db = _db = new MigrationLoad(client, "/cgi-bin/orders", [first.Address]);
        await PutBackAsync(second);
        await PutBackAsync(third);
        await PrepareAsync();

        var tasks = await Task.WhenAll(_hosts[1..].Select(ContainersAsync));
        List<string> states = [await SwitchManagerAsync()];
        Assert.That(await Task.WhenAll(_hosts[1..].Select(ContainersAsync)), Is.EqualTo(tasks), "the workers' containers keep running");
        Report("the manager's switch");

        states.Add(await MoveAsync(second));
        states.Add(await MoveAsync(third));
        await first.RunAsync($"swarm node promote {second.Name} {third.Name}");
        await first.UntilAsync($"swarm {Nodes}", [.. _hosts.Select(host => $"{host.Name} Ready manager")]);
        await Task.WhenAll(web.StopAsync(), db.StopAsync());
        Report("the whole migration");

        Assert.That(web.Answers.OfType<string>().Distinct(), Is.EqualTo(new[] { Secret }));
        Assert.That(db.Answers.OfType<string>().Distinct(), Is.EqualTo(new[] { Data }));
        Assert.That(await IdentityAsync("swarm"), Is.EqualTo(identity));
        Assert.That(await Task.WhenAll(_hosts.Select(host => host.DockerStateAsync())), Is.EqualTo(states), "Docker's state is unchanged");
        foreach (var host in _hosts)
        {
            Assert.That(await host.RunAsync("swarm exec $(swarm ps -qf name=shop_web) cat /run/secrets/token"), Is.EqualTo(Secret));
        }

        var file = await third.RunAsync("swarm exec $(swarm ps -qf name=shop_db) busybox stat -c '%u %a' /data/orders");
        Assert.That(file, Is.EqualTo("7 604"), "owner and mode");
        await GoBackAsync();
        Assert.That(await IdentityAsync("docker"), Is.EqualTo(identity));
    }

    /// <summary>The guide's block of commands that contains this text.</summary>
    private static string Step(string text) => File.ReadAllText(Path.Combine(LabHarness.Repository, "docs", "migrate-from-docker.md"))
        .Split("```sh\n").Skip(1).Select(rest => rest.Split("```")[0]).Single(block => block.Contains(text, StringComparison.Ordinal));

    private static Task<string> ContainersAsync(MigrationHost host) =>
        host.RunAsync("docker inspect --format '{{.Id}} {{.State.StartedAt}}' $(docker ps -q) | sort");

    private async Task DeployOnDockerAsync()
    {
        await Manager.RunAsync($"docker swarm init --advertise-addr {Manager.Address}");
        var token = await Manager.RunAsync("docker swarm join-token -q manager");
        foreach (var host in _hosts)
        {
            await host.RunAsync("docker tag busybox shop:1");
            await host.RunAsync(host == Manager ? "" : $"docker swarm join --token {token} {Manager.Address}:2377");
        }

        await _hosts[2].RunAsync($"""
            cd $(docker volume inspect --format '{"{{.Mountpoint}}"}' $(docker volume create shop_data))
            printf '{Data}' >orders; chown 7 orders; chmod 604 orders
            """);
        await Manager.RunAsync($"""
            docker swarm update --snapshot-interval 30
            docker node update --label-add 'disk=fast ssd' {_hosts[2].Name}
            printf {Secret} | docker secret create token -
            printf '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n"; timeout 4 wget -qO- http://db/orders' |
                docker config create relay -
            docker service create --detach --no-resolve-image --name once --mode replicated-job shop:1 echo
            docker stack deploy --resolve-image never -c - shop <<'END'
            {Stack}
            END
            """);
        await Manager.UntilAsync($"docker {Services}", _running);
    }

    /// <summary>The IDs, CA, tokens and subnets, and the job's only task.</summary>
    private Task<string> IdentityAsync(string program) => Manager.RunAsync($$$"""
        {{{program}}} info --format '{{.Swarm.Cluster.ID}} {{.Swarm.NodeID}}'
        {{{program}}} swarm ca
        {{{program}}} swarm join-token -q worker
        {{{program}}} swarm join-token -q manager
        {{{program}}} network inspect --format '{{.Id}} {{range .IPAM.Config}}{{.Subnet}}{{end}}' shop_default ingress
        {{{program}}} service inspect --format '{{.ID}}' shop_web shop_db
        {{{program}}} secret ls -q
        {{{program}}} config ls -q
        {{{program}}} service ps -q once
        """);

    private async Task PrepareAsync()
    {
        foreach (var host in _hosts)
        {
            await host.InstallAsync();
            await host.RunAsync(Step("docker save"));
        }

        Assert.That(await Manager.RunAsync(Step("--dry-run")), Does.Contain("Secrets:  token").And.Contain("docker node demote"));
        foreach (var host in _hosts[1..])
        {
            await Manager.RunAsync($"docker node demote {host.Name}");
            await Manager.UntilAsync($"swarm migrate --dry-run | grep 'Node {host.Name}'");
        }
    }

    private async Task<string> SwitchManagerAsync()
    {
        var restore = $"MANAGER={Manager.Address}\n{Step("swarm restore")}";
        Assert.That(await Manager.RunAsync($"(\n{restore}\n) || true"), Does.Contain("still answers"), "while Docker runs");
        TakeOut(Manager);
        await Manager.RunAsync(Step("docker.socket"));
        var state = await Manager.DockerStateAsync();
        Assert.That(await Manager.RunAsync(restore), Does.Not.Contain("Warnings"));
        await Manager.UntilAsync($"swarm {Nodes}", $"{Manager.Name} Ready manager", $"{_hosts[1].Name} Ready", $"{_hosts[2].Name} Ready");
        await PutBackAsync(Manager);
        await Manager.UntilAsync($"swarm {Services}", _running);
        return state;
    }

    private async Task<string> MoveAsync(MigrationHost host)
    {
        TakeOut(host);
        await Manager.RunAsync($"NODE={host.Name}\n{Step("--availability drain")}");
        await host.UntilAsync("docker ps -q");
        await host.RunAsync(Step("docker.socket"));
        var state = await host.DockerStateAsync();
        var token = (await Manager.RunAsync($"NODE={host.Name}\n{Step("join-token")}")).Split('\n')[0];
        await host.RunAsync($"TOKEN={token} MANAGER={Manager.Address}\n{Step("swarm join --token")}");
        await PutBackAsync(host);
        await Manager.UntilAsync($"swarm {Services}", _running);
        return state;
    }

    private async Task GoBackAsync()
    {
        foreach (var host in _hosts)
        {
            await host.RunAsync(Step("swarm leave"));
        }

        await Manager.UntilAsync($"docker {Nodes}", $"{Manager.Name} Ready manager", $"{_hosts[1].Name} Ready", $"{_hosts[2].Name} Ready");
        foreach (var host in _hosts)
        {
            await AnswersAsync(host);
        }
    }

    private void TakeOut(MigrationHost host)
    {
        _web.TakeOut(host.Address);
        _db.TakeOut(host.Address);
    }

    private async Task PutBackAsync(MigrationHost host)
    {
        await AnswersAsync(host);
        _web.PutBack(host.Address);
        _db.PutBack(host.Address);
    }

    private Task AnswersAsync(MigrationHost host) => LabHarness.UntilAsync(
        async () => await _web.AskAsync(host.Address) == Secret && await _db.AskAsync(host.Address) == Data,
        $"{host.Name} serves the secret and the data",
        seconds: 240);

    private void Report(string stage) => TestContext.Progress.WriteLine(
        $"Failed requests after {stage}: {_web.Answers.Count(answer => answer is null)} of {_web.Answers.Count} to the global service, "
        + $"{_db.Answers.Count(answer => answer is null)} of {_db.Answers.Count} to the service with the volume.");
}
