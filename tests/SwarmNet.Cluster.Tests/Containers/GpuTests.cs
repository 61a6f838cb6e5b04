using SwarmNet.Engine.Tests;

namespace SwarmNet.Cluster.Tests;

/// <summary>Requests for GPUs, with a CDI specification whose device is <c>/dev/zero</c>.</summary>
[Category("Kernel")]
[Category("Long")]
[Parallelizable]
public sealed class GpuTests
{
    private const string Specification = """
        cdiVersion: 0.6.0
        kind: nvidia.com/gpu
        devices:
          - {name: "0", containerEdits: {env: [GPU=0], deviceNodes: [{path: /dev/nvidia0, hostPath: /dev/zero}]}}
          - {name: all, containerEdits: {env: [GPU=all], deviceNodes: [{path: /dev/nvidia0, hostPath: /dev/zero}]}}
        """;

    private const string Project = """
        name: ai
        x-task: &task {image: busybox, command: [sleep, 1d], stop_signal: KILL}
        services:
          db: {<<: *task, volumes: ["rows:/rows"]}
          model: {<<: *task, gpus: all, volumes: ["models:/models"]}
          video:
            <<: *task
            deploy: {replicas: 2, resources: {reservations: {devices: [{driver: nvidia, count: 1, capabilities: [gpu, video]}]}}}
        volumes: {models: {}, rows: {}}
        """;

    [Test]
    public async Task A_service_waits_for_a_GPU_and_a_project_runs_on_the_one_node_that_has_it()
    {
        using var folder = new TemporaryFolder();
        await using var lab = await LabHarness.SwarmAsync(3, "gpu", engine: "own");
        await SwarmAsync("update", "--allow-privileged");
        await SwarmAsync(
            "service", "create", "-d", "--name", "early", "--device", "any/gpu=all", "--stop-signal", "KILL", "busybox", "sleep", "1d");
        await LabHarness.UntilAsync(
            async () => (await SwarmAsync("service", "ps", "--no-trunc", "early"))
                .Contains("amd.com/gpu=all missing on 3 nodes", StringComparison.Ordinal),
            "the task says why it waits");
        Assert.That((await lab.SwarmAsync("node1", "why", "early")).Text, Does.Contain("has none").And.Contain("/etc/cdi"));
        Assert.That(
            (await lab.DockerAsync("node3", "run", "--rm", "--gpus", "all", "busybox", "true")).Error,
            Does.Contain("unresolvable CDI devices nvidia.com/gpu=all or amd.com/gpu=all"));

        // Each host has a /run of its own.
        await File.WriteAllTextAsync(folder["nvidia.yaml"], Specification);
        (await lab.OnAsync("node3", "install", "-D", folder["nvidia.yaml"], "/var/run/cdi/nvidia.yaml")).Ok();
        await lab.ReplicasAsync("early", "1/1");

        await File.WriteAllTextAsync(folder["compose.yaml"], Project);
        await SwarmAsync("up", "-f", folder["compose.yaml"]);
        Assert.That(
            (await SwarmAsync("service", "ps", "--format", "{{.Node}}", "ai_model", "ai_video")).Split('\n'), Is.All.EqualTo("node3"));
        Assert.That(
            (await lab.InServiceAsync("ai_model", "sh", "-c", "head -c 3 /dev/nvidia0 | wc -c; echo $GPU")).Ok().Text,
            Is.EqualTo("3\nall"));

        string[] probe = ["--rm", "busybox", "sh", "-c", "test -c /dev/nvidia0 && echo $GPU"];
        Assert.That((await lab.DockerAsync("node3", ["run", "--gpus", "all", .. probe])).Ok().Text, Is.EqualTo("all"));
        Assert.That((await lab.SwarmAsync("node3", ["run", "--gpus", "device=0", .. probe])).Ok().Text, Is.EqualTo("0"));

        await File.WriteAllTextAsync(folder["nvidia.yaml"], Specification.Replace("deviceNodes", "deviceNode"));
        (await lab.OnAsync("node3", "install", folder["nvidia.yaml"], "/var/run/cdi/nvidia.yaml")).Ok();
        var misspelt = await lab.DockerAsync("node3", ["run", "--gpus", "all", .. probe]);
        Assert.That(misspelt.Error, Does.Contain("unknown key \"deviceNode\" in line 5"));

        (await lab.OnAsync("node3", "mv", "/var/run/cdi/nvidia.yaml", "/var/run/cdi/nvidia.yml")).Ok();
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "why", "node3")).Text.Contains("nvidia.yml is not read", StringComparison.Ordinal),
            "why names the file");

        async Task<string> SwarmAsync(params string[] arguments) => (await lab.SwarmAsync("node1", arguments)).Ok().Text;
    }
}
