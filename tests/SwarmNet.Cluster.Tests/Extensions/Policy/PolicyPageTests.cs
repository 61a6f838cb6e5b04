using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests.Extensions.Policy;

/// <summary>Follows the manual's page on network policy, with real requests after each step.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed partial class PolicyPageTests
{
    private const string Server = """
        image: busybox, stop_signal: SIGKILL, command: [sh, -c, "mkdir /www; echo hello >/www/index.html; exec httpd -f -h /www"],
        healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 2s, timeout: 20s}
        """;

    [Test]
    public async Task A_proxy_and_two_applications_go_from_open_to_isolated()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "isolate");
        var page = await File.ReadAllTextAsync(Path.Combine(LabHarness.Repository, "docs", "network-policy.md"));
        var blocks = Block().Matches(page).ToLookup(block => block.Groups[1].Value, block => block.Groups[2].Value);
        var steps = new Queue<string>(blocks["sh run"]);
        await RunAsync("swarm network create -d overlay --attachable proxy");
        await DeployAsync("edge", "proxy: {" + Server + ", networks: [proxy], ports: ['8080:80']}");
        await DeployAsync("shop", "web: {" + Server + ", networks: [proxy, default]}, db: {" + Server + "}");
        await DeployAsync("blog", "web: {" + Server + ", networks: [proxy]}");
        var tasks = await RunAsync("swarm service ps -q edge_proxy shop_web shop_db blog_web");

        await RunAsync(steps.Dequeue());
        await LabHarness.UntilAsync(
            async () => await ReachesAsync("edge_proxy", "shop_web") && await ReachesAsync("shop_web", "db") && await HasAsync("Audited")
                && await RunAsync("swarm stack policy shop") == blocks["yaml"].Single(),
            "the policy that the page shows is printed", everyMs: 2000);
        Assert.That(await ReachesAsync("shop_web", "blog_web"));
        await LabHarness.UntilAsync(
            async () => (await RunAsync("swarm service update --dry-run --accept-from edge_proxy blog_web || true"))
                .Contains("from shop_web to blog_web, port 80/tcp", StringComparison.Ordinal),
            "the plan names the connection", everyMs: 2000);

        // A plan that changes something exits with 2.
        await RunAsync(steps.Dequeue().Replace("swarm stack plan", "! swarm stack plan", StringComparison.Ordinal));
        await RunAsync(steps.Dequeue());
        await RunAsync(steps.Dequeue());
        Assert.That(steps, Is.Empty);
        await CheckAsync();
        await LabHarness.UntilAsync(() => HasAsync("Denied"), "the traffic map has the denials", everyMs: 2000);
        Assert.That(await RunAsync("! swarm why shop_web --from blog_web"), Does.Contain("the network policy denies blog_web"));
        Assert.That(await RunAsync("swarm service ps -q edge_proxy shop_web shop_db blog_web"), Is.EqualTo(tasks));
        Assert.That(
            await RunAsync("swarm run --rm --network proxy busybox sh -c 'nslookup -type=a blog_web. && ! timeout 2 wget -qO- blog_web'"),
            Does.Not.Contain("hello"));

        foreach (var node in (string[])["node2", "node1"])
        {
            (await lab.SwarmAsync(node, "leave", "--force")).Ok();
            await lab.AssertNoNetworkLeftAsync(node);
            Assert.That(await File.ReadAllTextAsync($"/proc/{lab.DaemonPid(node)}/mounts"), Does.Not.Contain($"{lab.Name}/{node}/run/netns/policy"));
        }

        async Task CheckAsync()
        {
            await LabHarness.UntilAsync(async () => !await ReachesAsync("blog_web", "edge_proxy"), "the network is isolated");
            (string From, string To)[] allowed = [("edge_proxy", "shop_web"), ("edge_proxy", "blog_web"), ("shop_web", "db"), ("blog_web", "10.77.0.11:8080")];
            (string From, string To)[] denied = [("blog_web", "shop_web"), ("shop_web", "blog_web"), ("shop_db", "web"), ("shop_web", "10.77.0.11:8080")];
            foreach (var (from, to) in allowed.Concat(denied))
            {
                Assert.That(await ReachesAsync(from, to), Is.EqualTo(allowed.Contains((from, to))), $"{from} to {to}");
            }

            await lab.PageAsync("http://10.77.0.11:8080/", "hello");
            await lab.PageAsync("http://10.77.0.12:8080/", "hello");
        }

        async Task<bool> HasAsync(string list) =>
            JsonNode.Parse(await RunAsync($"curl -sS --unix-socket {lab.Socket("node1")} http://swarm/swarmnet/traffic"))![list] is not null;

        async Task<bool> ReachesAsync(string from, string to) => (await lab.InServiceAsync(from, "timeout", "4", "wget", "-qO-", to)).Text == "hello";

        async Task DeployAsync(string stack, string services)
        {
            await File.WriteAllTextAsync(
                Path.Combine(lab.Folder, $"{stack}.yml"), "{services: {" + services + "}, networks: {proxy: {external: true}}}");
            await RunAsync($"swarm stack deploy --detach=false -c {stack}.yml {stack}");
        }

        async Task<string> RunAsync(string commands)
        {
            // The lab has no registry.
            const string Prelude = """
                set -e
                binary=$1 socket=$2
                cd "$3"
                swarm() { "$binary" -H "unix://$socket" "$@" $([[ $1$2 != stack[dp][el]* ]] || echo --resolve-image never); }

                """;
            return (await CommandResult.RunAsync("bash", ["-c", Prelude + commands, "bash", LabHarness.Binary, lab.Socket("node1"), lab.Folder])).Ok().Output;
        }
    }

    [GeneratedRegex("^```(sh run|yaml)\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();
}
