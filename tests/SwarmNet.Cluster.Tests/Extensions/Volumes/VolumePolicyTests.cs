namespace SwarmNet.Cluster.Tests.Extensions.Volumes;

[Category("Kernel")]
[Category("Long")]
public sealed class VolumePolicyTests
{
    [Test]
    public async Task A_task_finds_its_volume_waits_for_it_and_reports_leaving_it_behind()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "volumes");
        async Task<CommandResult> RunAsync(params string[] arguments) => (await lab.SwarmAsync("node1", arguments)).Ok();
        Task WhyAsync(string text) => LabHarness.UntilAsync(
            async () => string.Join(' ',
                (await lab.SwarmAsync("node1", "why", "db")).Text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries))
                .Contains(text, StringComparison.Ordinal),
            $"why says {text}",
            everyMs: 1000);

        (await lab.SwarmAsync("node2", "volume", "create", "data")).Ok();
        await RunAsync("volume", "create", "other");
        var created = await RunAsync(
            "service", "create", "-d", "--name", "db", "--no-resolve-image", "--stop-signal", "KILL", "--mount", "source=data,target=/data",
            "busybox", "sleep", "1d");
        Assert.That(created.Error, Does.Not.Contain("is local to one node"));
        await lab.ReplicasAsync("db", "1/1");
        var listed = await RunAsync("volume", "ls", "--cluster", "--format", "{{.Node}} {{.Name}} {{.Size}} {{.Users}} {{.Status}}");
        Assert.That(listed.Lines, Does.Contain("node2 data 0B db.1 current"));

        await RunAsync("service", "update", "-d", "--volume-policy", "stay", "db");
        await RunAsync("node", "update", "--availability", "drain", "node2");
        await WhyAsync("waiting for volume data on node2");
        await RunAsync("node", "update", "--availability", "active", "node2");
        await lab.ReplicasAsync("db", "1/1");

        await RunAsync("service", "update", "-d", "--volume-policy", "anywhere", "db");
        await RunAsync("node", "update", "--availability", "drain", "node2");
        await WhyAsync("earlier data, which is in volume data on node2");
        await RunAsync("volume", "release", "data", "node2");
        Assert.That((await RunAsync("why", "db")).Text, Does.Not.Contain("earlier data"));
        var events = await RunAsync("events", "--since", "10m", "--until", "0s", "--filter", "type=volume");
        Assert.That(events.Text, Does.Contain("volume left-behind data").And.Contain("volume release data"));
    }

    [Test]
    public async Task A_stack_needs_no_policy_and_gets_no_warning()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "warnings");
        var file = Path.Combine(lab.Folder, "shop.yml");
        async Task<bool[]> WarnAsync(string deploy)
        {
            await File.WriteAllTextAsync(file, $$"""
                services:
                  db: {image: busybox, command: [sleep, 1d], stop_signal: KILL, volumes: ["data:/data"], deploy: {{deploy}} }
                volumes: {data: null}
                """);
            CommandResult[] results =
            [
                await lab.SwarmAsync("node1", "stack", "plan", "--resolve-image", "never", "-c", file, "shop"),
                (await lab.SwarmAsync("node1", "stack", "deploy", "-d", "--resolve-image", "never", "-c", file, "shop")).Ok(),
            ];
            return [.. results.Select(result => (result.Output + result.Error).Contains("is local to one node", StringComparison.Ordinal))];
        }

        Assert.That(await WarnAsync("{labels: {step: '1'}}"), Is.All.False);

        await lab.ReplicasAsync("shop_db", "1/1");
        var home = (await lab.SwarmAsync("node1", "service", "ps", "-f", "desired-state=running", "--format", "{{.Node}}", "shop_db")).Text;
        (await lab.SwarmAsync("node1", "node", "update", "--availability", "drain", home)).Ok();
        var listed = await lab.SwarmAsync("node1", "volume", "ls", "--cluster", "--format", "{{.Node}} {{.Name}} {{.Status}}");
        Assert.That(listed.Lines, Does.Contain($"{home} shop_data released"), "the default has moved the volume");
    }
}
