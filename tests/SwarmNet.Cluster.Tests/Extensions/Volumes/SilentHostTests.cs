namespace SwarmNet.Cluster.Tests.Extensions.Volumes;

/// <summary>Not parallel, because a host has only seconds to return.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Long")]
public sealed class SilentHostTests
{
    [Test]
    public async Task A_task_with_data_outlasts_a_silence_and_a_restart_and_its_shim_fences_it_for_a_frozen_daemon()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "silent", engine: "own");
        await lab.ServeAsync(
            "node1", "db", "1/1", "--constraint", "node.role==worker", "--mount", "source=data,target=/data", "-p", "8080:80",
            "--container-label", "swarmnet.fence-after=25s", "--stop-grace-period", "1s", "--volume-policy", "anywhere",
            "busybox", "sh", "-c", "hostname >/data/index.html; exec httpd -f -h /data");
        var node = (await TasksAsync()).Split(' ')[0];
        var container = (await lab.SwarmAsync(node, "ps", "-q")).Ok().Text;
        var process = "/proc/" + (await lab.SwarmAsync(node, "inspect", "-f", "{{.State.Pid}}", container)).Ok().Text;
        await UndisturbedAsync();

        await lab.CutAsync(node);
        await StatusAsync("Down");
        await lab.MendAsync(node);
        await UndisturbedAsync();

        (await lab.LabAsync(60, "stop", node)).Ok();
        await Task.Delay(TimeSpan.FromSeconds(10));
        await lab.StartAsync(node);
        await UndisturbedAsync();

        await lab.SignalAsync(node, "STOP");
        try
        {
            await LabHarness.UntilAsync(
                async () => (await lab.SwarmAsync(node == "node2" ? "node3" : "node2", "ps", "-q")).Text.Length > 0,
                "the replacement runs");
            Assert.That((await lab.OnAsync(node, "test", "-e", process)).ExitCode, Is.EqualTo(1), "the old task has been killed");
        }
        finally
        {
            await lab.SignalAsync(node, "CONT");
        }

        async Task<string> TasksAsync() =>
            (await lab.SwarmAsync("node1", "service", "ps", "--format", "{{.Node}} {{.DesiredState}}", "db")).Ok().Text;

        Task StatusAsync(string status) => LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "node", "ls", "-f", $"name={node}", "--format", "{{.Status}}")).Text == status,
            $"{node} is {status}");

        async Task UndisturbedAsync()
        {
            await StatusAsync("Ready");
            await lab.PageAsync("http://10.77.0.11:8080/", container);
            Assert.That(await TasksAsync(), Is.EqualTo($"{node} Running"));
            (await lab.OnAsync(node, "test", "-e", process)).Ok();
        }
    }
}
