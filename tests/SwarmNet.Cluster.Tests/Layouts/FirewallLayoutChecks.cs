using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Hosts whose firewall denies input and forwarding by default. Only the swarm's ports and the published one are opened.</summary>
public abstract class FirewallLayoutChecks() : LayoutChecks("flat")
{
    [Test]
    public async Task Traffic_passes_after_a_reload_and_other_ports_of_the_hosts_stay_closed()
    {
        foreach (var host in Hosts)
        {
            await ReloadAsync(host);
            await Swarm.MeshReachesAsync(host.Address, [.. Hosts.Select(each => each.Name)]);
            AssertAnswered(await Swarm.AskFromTaskAsync(host.Name, ProbedSwarm.Requests(Outside, ProbedSwarm.Port)), $"from {host.Name}");

            await RunAsync(host, "busybox httpd -p 9999 -h /proc/sys/kernel >/dev/null 2>&1; curl -sf http://127.0.0.1:9999/ostype");
            var fromOutside = await Swarm.InNetworkAsync("outside", "curl", "-s", "-m", "2", $"http://{host.Address}:9999/");
            Assert.That(fromOutside.ExitCode, Is.Not.Zero);
        }
    }

    [Test]
    public async Task Doctor_finds_nothing_in_the_firewalls() => Assert.That(await FirewallFindingsAsync(), Is.Empty);

    /// <summary>Replaces all rules, as the firewall's service does.</summary>
    private protected abstract Task ReloadAsync(LayoutHost host);

    private protected override Task PrepareHostAsync(LayoutHost host) => ReloadAsync(host);

    private protected async Task<string> RunAsync(LayoutHost host, string script) =>
        (await Lab.OnAsync(host.Name, "sh", "-ec", script)).Ok().Text;

    private protected async Task<List<(string Text, string Cure)>> FirewallFindingsAsync() =>
    [
        .. JsonNode.Parse((await Lab.SwarmAsync("node1", "doctor", "--format", "json")).Text)!["Findings"]!.AsArray()
            .Where(finding => (string?)finding!["Check"] == "firewall")
            .Select(finding => ((string)finding!["Text"]!, (string)finding["Cure"]!)),
    ];
}
