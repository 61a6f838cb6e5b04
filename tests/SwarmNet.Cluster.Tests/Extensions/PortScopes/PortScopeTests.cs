namespace SwarmNet.Cluster.Tests.Extensions.PortScopes;

/// <summary>Published ports for chosen addresses and clients, in both modes and over both families.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class PortScopeTests
{
    private const int Refused = 7; // of curl: could not connect

    [Test]
    public async Task Ports_are_open_where_and_to_whom_the_stock_clients_labels_say()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "scopes");

        // One task, on node1, which node2 knows by gossip alone.
        (await lab.DockerAsync("node1", [
            "service", "create", "--detach", "--no-resolve-image", "--name", "web", "--constraint", "node.hostname==node1", "--stop-signal", "KILL",
            "-p", "8080:80", "-p", "8081:80", "-p", "mode=host,published=8082,target=80",
            "--label", "swarmnet.host-ip=8080=10.77.0.12,8080=fd77::12,8082=127.0.0.1", "--label", "swarmnet.allow-from=8081=10.77.0.11",
            "busybox", "sh", "-c", "mkdir -p /www; echo hello >/www/index.html; exec httpd -f -p 80 -h /www"])).Ok();
        await OpenAsync(("outside", "10.77.0.12:8080"), ("outside", "[fd77::12]:8080"), ("node1", "10.77.0.12:8081"), ("node1", "127.0.0.1:8080"), ("node1", "127.0.0.1:8082"));
        await ClosedAsync("10.77.0.11:8080", "[fd77::11]:8080", "10.77.0.12:8081", "[fd77::12]:8081", "10.77.0.11:8082", "[fd77::11]:8082");

        // The client writes the whole specification back.
        (await lab.DockerAsync("node1", "service", "update", "--detach", "--label-add", "swarmnet.allow-from=8080=10.77.0.11,8081=10.77.0.1", "web")).Ok();
        await OpenAsync(("outside", "10.77.0.12:8081"), ("node1", "10.77.0.12:8080"), ("node1", "127.0.0.1:8082"));
        await ClosedAsync("10.77.0.12:8080", "10.77.0.11:8082");

        async Task OpenAsync(params (string From, string To)[] ways)
        {
            foreach (var (from, to) in ways)
            {
                await LabHarness.UntilAsync(async () => (await AskAsync(from, to)).Text.Trim() == "hello", $"{to} answers {from}");
            }
        }

        async Task ClosedAsync(params string[] addresses)
        {
            foreach (var to in addresses)
            {
                Assert.That((await AskAsync("outside", to, seconds: 60)).ExitCode, Is.EqualTo(Refused), to);
            }
        }

        Task<CommandResult> AskAsync(string from, string to, int seconds = 5) => lab.OnAsync(from, "curl", "-sS", "-m", $"{seconds}", $"http://{to}/");
    }
}
