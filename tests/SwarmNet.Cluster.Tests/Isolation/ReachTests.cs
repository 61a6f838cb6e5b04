using System.Text.RegularExpressions;
using SwarmNet.Cluster.Tests.Differential;
using SwarmNet.Cluster.Tests.Projects;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Isolation;

/// <summary>Who reaches what, on a host with two projects and two standalone containers.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class ReachTests
{
    private const string Shop = """
        name: shop
        x-task: &task {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL}
        services:
          db:
            <<: *task
            labels: {place: shop_db}
            networks: [default, inner]
            ports: ["8000:1000", "8000:1000/udp", "127.0.0.1:8001:1001", "127.0.0.1:8001:1001/udp", "8002:1002", "8002:1002/udp"]
            deploy: {x-allow-from: 8002=192.0.2.2}
          edge: {<<: *task, labels: {place: shop_edge}, ports: [{published: 8003, target: 1003, mode: host}]}
          worker: {<<: *task, labels: {place: shop_worker}}
          vault: {<<: *task, labels: {place: shop_vault}, networks: [inner]}
          desk: {<<: *task, labels: {place: shop_desk}, networks: [inner], ports: ["8004:1000"]}
          radio: {<<: *task, labels: {place: shop_radio}, networks: [inner], ports: ["8005:1000/udp"]}
        networks:
          inner: {internal: true}
        """;

    private const string Internal = "shop_(vault|desk|radio)", InternalPorts = "(shop_desk 1000/tcp|shop_radio 1000/udp)";

    private const string Blog = """
        name: blog
        services:
          web: {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL, labels: {place: blog_web}, ports: ["8010:1000"]}
        """;

    [Test]
    public async Task Only_published_ports_are_open_to_others() => AssertIsolated(await UnderSwarmAsync("reach"));

    [Test]
    [Category("Long")]
    public async Task Each_balancer_and_the_kernels_path_isolate_too([Values("nftables", "bpf")] string balancer) => AssertIsolated(
        await UnderSwarmAsync($"reach-{balancer[..3]}", $$"""{"balancer": "{{balancer}}", "overlay-fast-path": false}"""));

    [Test]
    [Category("Long")]
    [Category("Peers")]
    public async Task Nothing_is_open_that_Compose_closes()
    {
        var (ours, theirs) = (await UnderSwarmAsync("reach-ours"), await UnderComposeAsync());
        Assert.That(theirs, Does.Contain("outside > shop_db 1000/tcp").And.Contain("shop_worker > shop_db 1009/udp"));

        // Compose leaves a port unpublished, without a word, if its service has only internal networks.
        Assert.That(ours.Except(theirs).Where(line => !Regex.IsMatch(line, $"> {InternalPorts}$")), Is.Empty);
    }

    [Test]
    [Category("Long")]
    public async Task A_host_that_routes_keeps_doing_so([Values("before", "sysctl.d", "setting")] string cause)
    {
        await using var lab = await LabHarness.UpAsync(1, $"router-{cause[..3]}", "own");
        await OnHostAsync(lab, cause switch
        {
            "before" => "sysctl -qw net.ipv4.ip_forward=1",
            "sysctl.d" => "mkdir /run/sysctl.d; echo 'net/ipv4/ip_forward = 1' >/run/sysctl.d/90-router.conf",
            _ => "true",
        });
        using var project = await DeployAsync(lab, cause == "setting" ? """{"ip-forward-no-drop": true}""" : null, false);
        await lab.KillAsync("node1");
        await lab.StartAsync("node1");
        await lab.ReplicasAsync("shop_db", "1/1");
        Assert.That(await SurveyAsync(lab), Does.Contain("neighbour > private 1009/tcp"));
        Assert.That((await lab.SwarmAsync("node1", "doctor")).Output, Does.Not.Contain("cannot be told"));
    }

    [Test]
    [Category("Long")]
    public async Task The_guard_returns_after_a_reload_and_stays_after_leave_for_another_programs_bridge([Values] bool hasBridge)
    {
        await using var lab = await LabHarness.SwarmAsync(1, $"guard-{hasBridge}".ToLowerInvariant(), engine: "own");
        await lab.ServeAsync("node1", "web", "1/1", "-p", "80:80", "--stop-signal", "KILL", "busybox", "sleep", "1d");
        async Task<bool> IsGuardedAsync() =>
            (await lab.OnAsync("node1", "nft", "list", "table", "ip", "swarmnet_forwarding")).ExitCode == 0;
        await OnHostAsync(lab, hasBridge ? "ip link add virbr0 up type bridge; nft flush ruleset" : "nft flush ruleset");
        await LabHarness.UntilAsync(IsGuardedAsync, "the daemon repairs the guard");
        await lab.KillAsync("node1");
        await OnHostAsync(lab, "nft flush ruleset");
        await lab.StartAsync("node1");
        await LabHarness.UntilAsync(IsGuardedAsync, "the next daemon remembers who has turned forwarding on");

        (await lab.SwarmAsync("node1", "leave", "--force")).Ok();
        var forwards = (await lab.OnAsync("node1", "sysctl", "-n", "net.ipv4.ip_forward")).Ok().Text == "1";
        Assert.That((forwards, await IsGuardedAsync()), Is.EqualTo((hasBridge, hasBridge)));
    }

    private static void AssertIsolated(SortedSet<string> reached)
    {
        string[] permitted =
        [
            // Containers share the host's egress, and the host reaches its containers.
            $@"(?!outside|neighbour|{Internal})\S+ > private .*", @"host > .*",
            @"shop_(db|edge|worker) > shop_(db|edge|worker) .*", $"(shop_db|{Internal}) > (shop_db|{Internal}) .*",
            $@"(?!{Internal})\S+ > (shop_db 1000/...|shop_edge 1003/tcp|blog_web 1000/tcp|solo 1000/tcp|{InternalPorts})",
            "neighbour > shop_db 1002/...",
        ];
        Assert.That(reached.Where(line => !permitted.Any(pattern => Regex.IsMatch(line, $"^{pattern}$"))), Is.Empty);
        Assert.That(reached, Is.SupersetOf((string[])
        [
            "outside > shop_db 1000/tcp", "outside > shop_db 1000/udp", "outside > shop_edge 1003/tcp", "neighbour > shop_db 1002/tcp",
            "neighbour > shop_db 1002/udp", "host > shop_db 1001/tcp", "host > shop_db 1001/udp", "blog_web > shop_db 1000/tcp",
            "blog_web > shop_db 1000/udp", "shop_worker > shop_db 1009/tcp", "shop_vault > shop_db 1009/udp", "solo > private 1009/tcp",
            "outside > shop_desk 1000/tcp", "outside > shop_radio 1000/udp", "host > shop_desk 1000/tcp", "host > shop_radio 1000/udp",
        ]));
    }

    private static async Task<SortedSet<string>> UnderSwarmAsync(string purpose, string? settings = null)
    {
        await using var lab = await LabHarness.UpAsync(1, purpose, "own");
        using var project = await DeployAsync(lab, settings);
        return await SurveyAsync(lab);
    }

    private static async Task<LabProject> DeployAsync(LabHarness lab, string? settings = null, bool isOff = true)
    {
        if (settings is not null)
        {
            await lab.KillAsync("node1");
            await File.WriteAllTextAsync(Path.Combine(lab.Folder, "node1", "etc", "daemon.json"), settings);
            await lab.StartAsync("node1");
        }

        await OnHostAsync(lab, (isOff ? "sysctl -qw net.ipv4.ip_forward=0\n" : "") + ReachSurvey.Neighbours);
        await lab.InitAsync(1);
        var project = new LabProject(lab);
        await StartAsync(project, lab.Socket("node1"), file => project.SwarmAsync("project", "-f", file, "up", "--wait"));
        return project;
    }

    private static async Task<SortedSet<string>> UnderComposeAsync()
    {
        var compose = await ComposeProgram.PathAsync();
        await using var docker = await StockEngine.StartOtherAsync(await RecentDocker.CommandAsync(), CancellationToken.None);
        await using var lab = await LabHarness.UpAsync(1, "reach-docker");
        var socket = $"{docker.Folder}/run/docker.sock";
        using var project = new LabProject(lab) { DockerHost = $"unix://{socket}" };
        Assert.That(await docker.OnHostAsync(ReachSurvey.Neighbours, CancellationToken.None), Is.Empty);
        await StartAsync(project, socket, file => project.OnDockerAsync(compose, "-f", file, "up", "-d"));
        using var survey = new ReachSurvey(int.Parse(await File.ReadAllTextAsync($"{docker.Folder}/init.pid")), socket);
        return await survey.RunAsync();
    }

    private static async Task StartAsync(LabProject project, string socket, Func<string, Task<CommandResult>> up)
    {
        async Task DockerAsync(params string[] arguments) =>
            (await CommandResult.RunAsync("docker", ["-H", $"unix://{socket}", .. arguments])).Ok();
        await DockerAsync("import", await LabHarness.ImageAsync(), "localhost/busybox");
        project.Write("shop.yaml", Shop);
        project.Write("blog.yaml", Blog);
        (await up("shop.yaml")).Ok();
        (await up("blog.yaml")).Ok();
        await DockerAsync("network", "create", "own");
        await DockerAsync("run", "-d", "--label", "place=solo", "-p", "8020:1000", "localhost/busybox", "sleep", "1d");
        await DockerAsync("run", "-d", "--label", "place=bridged", "--network", "own", "localhost/busybox", "sleep", "1d");
    }

    private static async Task<SortedSet<string>> SurveyAsync(LabHarness lab)
    {
        using var survey = new ReachSurvey(lab.DaemonPid("node1"), lab.Socket("node1"));
        return await survey.RunAsync();
    }

    private static async Task OnHostAsync(LabHarness lab, string script) => (await lab.OnAsync("node1", "sh", "-ec", script)).Ok();
}
