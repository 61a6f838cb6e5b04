namespace SwarmNet.Cluster.Tests;

/// <summary>The manual's pages on jobs and on secrets, on one host that they share.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class JobAndSecretTests
{
    private LabHarness _lab = null!;

    [OneTimeSetUp]
    public async Task StartAsync() => _lab = await LabHarness.SwarmAsync(1, "jobs");

    [OneTimeTearDown]
    public async Task StopAsync() => await _lab.DisposeAsync();

    [Test]
    public async Task A_scheduled_job_runs_by_itself_and_a_service_waits_for_a_run_of_another()
    {
        string[] job = ["service", "create", "-d", "--no-resolve-image", "--mode", "replicated-job", "--restart-condition", "none"];
        await RunAsync([.. job, "--name", "tick", "--schedule", "@every 2s", "busybox", "echo", "ticked"]);
        await RunAsync([.. job, "--name", "prepare", "--schedule", "@yearly", "busybox", "echo", "prepared"]);
        await _lab.ServeAsync("node1", "app", "0/1", "--label", "swarmnet.depends-on=prepare:completed", "busybox", "sleep", "1d");
        await LabHarness.UntilAsync(
            async () => (await _lab.SwarmAsync("node1", "service", "logs", "--raw", "tick")).Lines is ["ticked", "ticked", ..],
            "the job has run twice");
        await RunAsync("service", "rm", "tick");
        Assert.That(await RunAsync("service", "ps", "--no-trunc", "app"), Does.Contain("Pending").And.Contain("prepare"));

        await RunAsync("service", "run", "prepare");
        await _lab.ReplicasAsync("app", "1/1");
    }

    [Test]
    public async Task A_secret_is_rotated_and_a_rollback_returns_to_the_old_version()
    {
        var file = Path.Combine(_lab.Folder, "password");
        await File.WriteAllTextAsync(file, "first");
        await RunAsync("secret", "create", "password", file);
        await _lab.ServeAsync(
            "node1", "web", "1/1", "--secret", "password", "--stop-signal", "KILL", "--update-monitor", "1s", "busybox", "sleep", "1d");
        await ReadsAsync("first");

        await File.WriteAllTextAsync(file, "second");
        await RunAsync("secret", "update", "-d", "password", file);
        await ReadsAsync("second");

        await RunAsync("service", "rollback", "-d", "web");
        await ReadsAsync("first");

        Task ReadsAsync(string text) => LabHarness.UntilAsync(
            async () => await RunAsync("ps", "-qf", "name=^web") is { Length: > 0 } container
                && (await _lab.SwarmAsync("node1", "exec", container, "cat", "/run/secrets/password")).Text == text,
            $"the task reads {text}");
    }

    private async Task<string> RunAsync(params string[] arguments) => (await _lab.SwarmAsync("node1", arguments)).Ok().Text;
}
