namespace SwarmNet.Cluster.Tests;

/// <summary>Containers and tasks that are machines of their hosts' own LAN (driver macvlan), made by the stock <c>docker</c> command.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class LanNetworkTests
{
    private const string Serve = "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www";

    [Test]
    public async Task Containers_and_services_answer_at_addresses_of_the_hosts_lan()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "lan");
        await DockerAsync("node1", "network", "create", "-d", "macvlan", "--subnet", "10.77.0.0/24", "--gateway", "10.77.0.1", "-o", "parent=eth0", "pub");
        await DockerAsync("node1", "run", "-d", "--name", "web", "--hostname", "web", "--network", "pub", "--ip", "10.77.0.40", "busybox", "sh", "-c", Serve);
        await lab.PageAsync("http://10.77.0.40/", "web");
        Assert.That(await DockerAsync("node1", "run", "--rm", "--network", "pub", "--ip", "10.77.0.41", "busybox", "wget", "-qO-", "http://web/"), Is.EqualTo("web"), "by its name");
        await DockerAsync("node1", "restart", "-t", "0", "web");
        await LabHarness.UntilAsync(async () => (await lab.OnAsync("outside", "curl", "-s", "-m", "3", "http://10.77.0.40/")).Text == "web", "it is back at its address");
        await DockerAsync("node1", "rm", "-f", "web");
        await DockerAsync("node1", "network", "rm", "pub");

        await ConfigureAsync("node1", "10.77.0.64/28");
        Assert.That(await DockerAsync("node1", "network", "inspect", "-f", "{{.ConfigOnly}} {{.Driver}}", "lan-config"), Is.EqualTo("true null"));
        await DockerAsync("node1", "network", "create", "-d", "macvlan", "--scope", "swarm", "--config-from", "lan-config", "--attachable", "lan");
        (await lab.SwarmAsync("node1", "service", "create", "--detach", "--name", "page", "--mode", "global", "--no-resolve-image", "--network", "lan", "--hostname", "{{.Node.Hostname}}", "busybox", "sh", "-c", Serve)).Ok();
        await LabHarness.UntilAsync(
            async () => (await DockerAsync("node1", "service", "ps", "--no-trunc", "--format", "{{.Node}} {{.Error}}", "page")).Contains("node2 \"configuration network \"lan-config\" does not exist\"", StringComparison.Ordinal),
            "the node without a configuration says so");
        await ConfigureAsync("node2", "10.77.0.80/28");
        await lab.ReplicasAsync("page", "2/2");
        await lab.PageAsync("http://10.77.0.65/", "node1");
        await lab.PageAsync("http://10.77.0.81/", "node2");
        Assert.That(await DockerAsync("node1", "service", "inspect", "-f", "{{json .Endpoint}}", "page"), Does.Not.Contain("VirtualIPs"));
        Assert.That(await DockerAsync("node2", "network", "inspect", "-f", "{{json .Containers}}", "lan"), Does.Contain("\"10.77.0.81/24\""));
        Assert.That(await DockerAsync("node1", "network", "inspect", "-f", "{{json .Containers}}", "lan"), Does.Contain("\"10.77.0.65/24\"").And.Not.Contain("10.77.0.81"));

        await DockerAsync("node2", "run", "-d", "--name", "own", "--hostname", "own", "--network", "lan", "--ip", "10.77.0.90", "busybox", "sh", "-c", Serve);
        Assert.That(await DockerAsync("node2", "inspect", "-f", "{{.NetworkSettings.Networks.lan.IPAddress}}", "own"), Is.EqualTo("10.77.0.90"));
        await lab.PageAsync("http://10.77.0.90/", "own");
        await DockerAsync("node2", "rm", "-f", "own");

        async Task<string> DockerAsync(string node, params string[] arguments) => (await lab.DockerAsync(node, arguments)).Ok().Text;

        Task ConfigureAsync(string node, string range) =>
            DockerAsync(node, "network", "create", "--config-only", "--subnet", "10.77.0.0/24", "--gateway", "10.77.0.1", "--ip-range", range, "-o", "parent=eth0", "lan-config");
    }
}
