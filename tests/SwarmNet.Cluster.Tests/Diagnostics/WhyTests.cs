namespace SwarmNet.Cluster.Tests;

/// <summary>Things go wrong, and somebody asks a manager that does not lead.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class WhyTests
{
    [Test]
    public async Task Reasons_are_told_and_outlast_their_node_and_the_leader()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "why", managers: 2);
        await RunAsync("network create -d overlay back");
        await lab.ServeAsync("node1", "web", "1/1", "--constraint", "node.hostname==node3", "--stop-signal", "KILL", "--update-monitor", "1m", "busybox", "sh", "-c", "[ $MODE ] || exec sleep 1d; echo unknown mode $MODE; exit 3");
        await RunAsync("service update -d --no-resolve-image --env-add MODE=fast web");
        await CreateAsync("db --network back --constraint node.labels.disk==ssd busybox sleep 1d");
        await CreateAsync("hog --limit-memory 16M busybox dd if=/dev/zero of=/dev/null bs=256M count=1");
        await CreateAsync("sick --health-cmd nocheck --health-interval 200ms --health-retries 1 --stop-signal KILL busybox sleep 1d");
        await CreateAsync("lost 127.0.0.1:9/lost");

        await WhyAsync("db", "| node1, node2, node3: not set");
        Assert.That((await RunAsync("service ps db")).Error, Does.Contain("db.1: needs node.labels.disk==ssd"));
        await WhyAsync("db --from web", "--network-add back web");
        await WhyAsync("hog.1", "out of memory (its limit is 16 MiB)");
        await WhyAsync("sick", "nocheck: not found");
        await WhyAsync("lost", "refused");
        await WhyAsync("web", "update of Env: paused: task: non-zero exit (3)");
        Assert.That((await RunAsync("service history web")).Lines[^1], Does.Match("updated +busybox.* Env +paused"));

        await lab.CutAsync("node3");
        await WhyAsync("node3", "gossip lost contact with it");
        await WhyAsync("", "1 node, 5 services in trouble");
        Assert.That(
            (await RunAsync("events --since 1h --until 0s --filter scope=swarm")).Text,
            Does.Contain("reason=needs node.labels").And.Contain("reason=paused: ").And.Contain("reason=down for").And.Not.Contain("unknown mode"));

        await lab.KillAsync("node1");
        Assert.That(await WhyAsync("web --format json", "may be out of date"), Does.Contain("\"Lines\":[\"unknown mode fast\"]"));

        async Task<CommandResult> RunAsync(string command) => (await lab.SwarmAsync("node2", command.Split(' '))).Ok();

        Task CreateAsync(string rest) => RunAsync("service create -d --no-resolve-image --restart-condition none --name " + rest);

        async Task<string> WhyAsync(string question, string expected)
        {
            CommandResult? answer = null;
            try
            {
                await LabHarness.UntilAsync(
                    async () => (answer = await lab.SwarmAsync("node2", $"why {question}".Trim().Split(' '))).Output.Contains(expected, StringComparison.Ordinal), $"why {question} says {expected}");
            }
            finally
            {
                TestContext.Out.WriteLine($"$ swarm why {question}\n{answer?.Output}{answer?.Error}");
            }

            Assert.That(answer!.ExitCode, Is.EqualTo(1));
            return answer.Output;
        }
    }
}
