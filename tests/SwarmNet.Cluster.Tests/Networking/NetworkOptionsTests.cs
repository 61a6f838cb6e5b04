namespace SwarmNet.Cluster.Tests;

/// <summary>Options of networks and of the swarm's data path, on a swarm whose tunnels go by addresses and a port of their own; and what is refused.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class NetworkOptionsTests
{
    private const string Port = "5789";
    private const string Serve = "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www";
    private LabHarness _lab = null!;

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        _lab = await LabHarness.UpAsync(2, "options");
        try
        {
            foreach (var n in new[] { 1, 2 })
            {
                // What leaves a host for the other one's tunnel is counted by address and port.
                (await _lab.OnAsync($"node{n}", "ip", "addr", "add", DataAddress(n) + "/24", "dev", "eth0")).Ok();
                (await _lab.OnAsync(
                    $"node{n}", "nft",
                    "add table ip test; add chain ip test out { type filter hook output priority 500; }; add counter ip test right; add counter ip test wrong; "
                    + $"add rule ip test out ip saddr {DataAddress(n)} ip daddr {DataAddress(3 - n)} udp dport {Port} counter name right; "
                    + $"add rule ip test out udp dport {{ 4789, {Port} }} ip saddr != {DataAddress(n)} counter name wrong")).Ok();
            }

            await _lab.InitAsync(2, ["--data-path-addr", DataAddress(1), "--data-path-port", Port], n => ["--advertise-addr", $"10.77.0.{10 + n}", "--data-path-addr", DataAddress(n)]);
        }
        catch
        {
            await _lab.ReportAsync();
            await _lab.DisposeAsync();
            throw;
        }
    }

    [OneTimeTearDown]
    public async Task StopAsync() => await _lab.DisposeAsync();

    [Test]
    public async Task Tunnels_go_by_the_data_paths_addresses_and_port()
    {
        await NetworkAsync("path");
        await ServeAsync("path1", "path", 1);
        await ServeAsync("path2", "path", 2);
        var before = await CountAsync("right");
        await AnswersAsync("path1", "http://path2/");
        Assert.That(await CountAsync("right"), Is.GreaterThanOrEqualTo(before + 4), "questions and answers between the hosts");
        Assert.That(await CountAsync("wrong"), Is.Zero);
        Assert.That((await _lab.OnAsync("node1", "swarm", "info")).Ok().Text, Does.Contain($"Data Path Port: {Port}"));
    }

    [Test]
    public async Task An_internal_network_joins_its_tasks_and_leads_nowhere_else()
    {
        await NetworkAsync("inner", "--internal");
        await ServeAsync("inner1", "inner", 1);
        await ServeAsync("inner2", "inner", 2);
        await AnswersAsync("inner1", "http://inner2/");
        Assert.That((await _lab.InServiceAsync("inner1", "ip", "route")).Ok().Lines, Has.All.StartsWith("10.").And.None.StartsWith("default"), "no way out");
        Assert.That((await _lab.InServiceAsync("inner1", "ip", "-o", "link")).Ok().Lines, Has.Length.EqualTo(2), "loopback and the network");
        foreach (var outside in new[] { "10.77.0.11", "10.77.0.12" })
        {
            var asked = await _lab.InServiceAsync("inner1", "nc", "-w", "2", outside, "2377");
            Assert.That(asked.ExitCode, Is.Not.Zero, "no host can be reached");
            Assert.That(asked.Output + asked.Error, Does.Contain("unreachable"));
        }

        var id = (await _lab.OnAsync("node1", "swarm", "service", "inspect", "--format", "{{.ID}} {{len .Endpoint.VirtualIPs}}", "inner1")).Ok().Text;
        Assert.That(id, Does.EndWith(" 1"), "not on the mesh's network");
    }

    [Test]
    public async Task A_container_that_belongs_to_no_service_reaches_services_by_name_on_an_attachable_network_only()
    {
        await NetworkAsync("open", "--attachable");
        await NetworkAsync("closed");
        await ServeAsync("open1", "open", 1);
        var page = await _lab.DockerAsync("node2", "run", "--rm", "--network", "open", "busybox", "sh", "-c", "nslookup open1 && nslookup tasks.open1");
        Assert.That(page.Ok().Text, Does.Contain("tasks.open1").And.Contain("10."), "from the other node");
        var refused = await _lab.DockerAsync("node2", "run", "--rm", "--network", "closed", "busybox", "true");
        Assert.That(refused.ExitCode, Is.EqualTo(125));
        Assert.That(refused.Error, Does.Contain("not manually attachable").And.Contain("attachable: true"));
        Assert.That((await _lab.DockerAsync("node2", "ps", "-aq", "--filter", "status=created")).Ok().Text, Is.Empty, "nothing is left of it");

        var container = (await _lab.OnAsync("node1", "swarm", "ps", "-q", "--filter", "name=^open1")).Ok().Text;
        var connect = await _lab.OnAsync("node1", "swarm", "network", "connect", "open", container);
        Assert.That((connect.ExitCode, connect.Error), Is.EqualTo(
            (1, "Error response from daemon: tasks of a swarm get their networks from their service: \"swarm service update --network-add\" changes them\n")));
    }

    [Test]
    public async Task A_container_is_connected_to_networks_of_the_swarm_beside_its_own_and_taken_off_them()
    {
        await NetworkAsync("left", "--attachable", "--subnet", "10.61.0.0/24");
        await NetworkAsync("right", "--attachable", "--subnet", "10.62.0.0/24");
        await NetworkAsync("clash", "--attachable", "--subnet", "10.63.0.0/24");
        await Task.WhenAll(ServeAsync("left1", "left", 1), ServeAsync("right1", "right", 1));
        await DockerAsync("run -d --name both --hostname both -p 8099:80 busybox httpd -f -h /etc");
        if (LabHarness.Engine == "docker")
        {
            Assert.That((await TryAsync("network connect left both")).Error, Does.Contain("a Docker engine's container gets a swarm's network when it is made"));
            return;
        }

        await DockerAsync("network create --subnet 10.63.0.0/16 near");
        await DockerAsync("run -d --name neighbour --network near busybox httpd -f -h /etc");
        await DockerAsync("network connect --ip 10.61.0.99 --alias other left both");
        await DockerAsync("network connect near both");
        await DockerAsync("network connect right both");
        await DockerAsync("network connect --ip 10.62.0.99 right neighbour");
        var links = await DockerAsync("exec both ip -o link");
        Assert.That((await TryAsync("network connect left both")).Error, Does.Contain("is already attached to network left"));
        Assert.That((await TryAsync("network connect nowhere both")).Error, Does.Contain("network nowhere not found"));
        Assert.That((await TryAsync("network connect clash both")).Error, Does.Contain("cannot be on both clash (10.63.0.0/24) and near (10.63.0.0/16)"));
        (await _lab.SwarmAsync("node1", "network", "rm", "clash")).Ok();
        Assert.That(await NetworksAsync(), Is.EqualTo("bridge,left,near,right,"));
        await ReachesAsync("left1", "right1", "neighbour.near/hostname");
        await AnswersAsync("left1", "http://other/hostname");

        var neighbour = await DockerAsync("inspect -f {{.State.Pid}} neighbour");
        await _lab.KillAsync("node2");
        (await _lab.OnAsync("node2", "sh", "-c", $"kill -9 {neighbour}")).Ok();
        await _lab.StartAsync("node2");
        await ReachesAsync("left1", "right1", "both.near/hostname");
        await AnswersAsync("left1", "http://other/hostname");
        Assert.That(await DockerAsync("exec both ip -o link"), Is.EqualTo(links), "the same interfaces, and none of what was refused");
        Assert.That(await _lab.CurlAsync("http://10.77.0.12:8099/hostname", 1), Is.EqualTo(new[] { "both" }));
        (await _lab.SwarmAsync("node2", "network", "doctor")).Ok();

        await DockerAsync("network disconnect left both");
        await DockerAsync("network disconnect bridge both");
        Assert.That(await DockerAsync("exec both ip -o address"), Does.Not.Contain("10.61."));
        Assert.That((await TryAsync("exec both nslookup left1")).Output, Does.Not.Contain("10.61."));
        await DockerAsync("exec both wget -qO- http://right1/");
        Assert.That(await _lab.CurlAsync("http://10.77.0.12:8099/hostname", 1), Is.EqualTo(new[] { "both" }));

        // Both addresses were given back: by who was disconnected, and for who ended while no daemon was there.
        await DockerAsync("stop -t 0 both");
        await DockerAsync("network disconnect near both");
        await DockerAsync("network disconnect right both");
        await DockerAsync("network connect --ip 10.61.0.99 left both");
        await DockerAsync("network connect --ip 10.62.0.99 right both");
        await DockerAsync("start both");
        Assert.That(await NetworksAsync(), Is.EqualTo("left,right,"));
        Assert.That(await DockerAsync("exec both ip -o address"), Does.Contain("10.61.0.99").And.Contain("10.62.0.99"));
        await ReachesAsync("left1", "right1");
        await DockerAsync("create --name later --network left busybox ip -o address show eth0");
        await DockerAsync("network connect right later");
        Assert.That(await DockerAsync("start -a later"), Does.Contain("10.61."), "the network that it was made with comes first");
        await DockerAsync("rm -f both neighbour later");
        await DockerAsync("network rm near");

        Task<CommandResult> TryAsync(string line) => _lab.DockerAsync("node2", line.Split(' '));

        async Task<string> DockerAsync(string line) => (await TryAsync(line)).Ok().Text;

        async Task<string> NetworksAsync() => (await _lab.DockerAsync("node2", "inspect", "-f", "{{range $name, $_ := .NetworkSettings.Networks}}{{$name}},{{end}}", "both")).Ok().Text;

        Task ReachesAsync(params string[] pages) => Task.WhenAll(pages.Select(page =>
            LabHarness.UntilAsync(async () => (await TryAsync($"exec both timeout 5 wget -qO- http://{page}")).ExitCode == 0, $"{page} answers")));
    }

    [Test]
    public async Task Impossible_ports_are_refused_by_one_sentence_and_leave_nothing()
    {
        var wide = await CreateAsync("wide", "--publish", "10000-40000:10000-40000");
        Assert.That((wide.ExitCode, wide.Error), Is.EqualTo((1,
            "Error response from daemon: rpc error: code = InvalidArgument desc = EndpointSpec: 30001 ports cannot be published: the services of a swarm can publish 16384 together, and others have 0 of them. Publish a narrower range.\n")));
        var dnsrr = await CreateAsync("dnsrr", "--publish", "8080:80", "--endpoint-mode", "dnsrr");
        Assert.That((dnsrr.ExitCode, dnsrr.Error), Is.EqualTo((1,
            "Error response from daemon: rpc error: code = InvalidArgument desc = EndpointSpec: port published with ingress mode can't be used with dnsrr mode\n")));
        Assert.That((await _lab.OnAsync("node1", "swarm", "service", "ls", "--format", "{{.Name}}")).Ok().Lines, Has.None.AnyOf("wide", "dnsrr"));
    }

    private static string DataAddress(int node) => $"10.88.0.{10 + node}";

    private async Task NetworkAsync(string name, params string[] options) =>
        (await _lab.OnAsync("node1", ["swarm", "network", "create", "-d", "overlay", .. options, name])).Ok();

    private Task<CommandResult> CreateAsync(string name, params string[] options) =>
        _lab.OnAsync("node1", ["swarm", "service", "create", "--name", name, "--no-resolve-image", "--detach", .. options, "busybox", "sh", "-c", Serve]);

    private async Task ServeAsync(string name, string network, int node)
    {
        (await CreateAsync(name, "--network", network, "--constraint", $"node.hostname==node{node}")).Ok();
        await _lab.ReplicasAsync(name, "1/1");
    }

    private Task AnswersAsync(string from, string url) => LabHarness.UntilAsync(
        async () => (await _lab.InServiceAsync(from, "timeout", "5", "wget", "-q", "-O", "-", url)) is { ExitCode: 0, Text.Length: > 0 }, $"{from} reaches {url}", seconds: 30);

    private async Task<long> CountAsync(string counter)
    {
        long packets = 0;
        foreach (var node in new[] { "node1", "node2" })
        {
            var words = (await _lab.OnAsync(node, "nft", "list", "counter", "ip", "test", counter)).Ok().Text.Split([' ', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries);
            packets += long.Parse(words[Array.IndexOf(words, "packets") + 1], System.Globalization.CultureInfo.InvariantCulture);
        }

        return packets;
    }
}
