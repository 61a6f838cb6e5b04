namespace SwarmNet.Cluster.Tests;

/// <summary>Two workers lose each other, and both still reach the manager.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class BrokenPathTests
{
    private const string Page = "http://10.77.0.12:8080/";
    private const string Pair = "node2: the path to 10.77.0.13 (node3)";

    [Test]
    public async Task Requests_avoid_the_lost_node_and_why_names_the_pair()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "paths", engine: "own");
        await ServeAsync(lab);
        await CutAndRepairAsync(lab, Pair);
    }

    private static async Task ServeAsync(LabHarness lab)
    {
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "front")).Ok();
        await lab.ServeAsync(
            "node1", "web", "3/3", "--mode", "global", "-p", "8080:80", "--network", "front", "--stop-signal", "KILL",
            "busybox", "sh", "-c", "mkdir /www; hostname >/www/index.html; exec httpd -f -h /www");
        await lab.AnswerersAsync(Page, 3);
    }

    private static async Task CutAndRepairAsync(LabHarness lab, string problem)
    {
        const string Cut =
            "table ip cut { chain c { type filter hook prerouting priority -500; ip saddr 10.77.0.12 udp dport 4789 drop; }; }";
        var tasks = (await lab.SwarmAsync("node1", "service", "ps", "-q", "web")).Ok().Lines;
        var client = (await lab.SwarmAsync("node2", "ps", "-q")).Ok().Text;
        (await lab.OnAsync("node3", "nft", Cut)).Ok();
        await LabHarness.UntilAsync(AllAreAnsweredAsync, "no request hangs");
        Assert.That((await lab.CurlAsync(Page, 12)).Distinct().Count(), Is.EqualTo(2));
        await LabHarness.UntilAsync(async () => (await WhyAsync(lab)).Contains(problem), "why names the pair");
        if (problem == Pair)
        {
            Assert.That((await lab.SwarmAsync("node1", "why", "web", "--from", "web")).Text, Does.Contain(Pair));
        }

        (await lab.OnAsync("node3", "nft", "delete table ip cut")).Ok();
        await LabHarness.UntilAsync(async () => !(await WhyAsync(lab)).Contains("the path to"), "the problem ends");
        await lab.AnswerersAsync(Page, 3);
        Assert.That((await lab.SwarmAsync("node1", "service", "ps", "-q", "web")).Lines, Is.EquivalentTo(tasks));

        async Task<bool> AllAreAnsweredAsync()
        {
            var results = await Task.WhenAll(
                lab.OnAsync("outside", "sh", "-ec", $"for i in $(seq 12); do curl -sf -m 2 {Page}; done"),
                lab.SwarmAsync("node2", "exec", client, "sh", "-ec", "for i in $(seq 30); do timeout 2 wget -qO- http://web/; done"));
            return results.All(result => result.ExitCode == 0);
        }
    }

    private static async Task<string> WhyAsync(LabHarness lab) => (await lab.SwarmAsync("node1", "why", "web")).Text;
}
