using SwarmNet.Engine.Tests;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests;

/// <summary>Deployments from source. Each one is from a fresh folder, and no two builds of it give the same image.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class BuilderTests
{
    private const string Kept = "Keeping the image shop-web, whose source is unchanged";

    private const string Compose = """
        services:
          web:
            build: {context: app, network: none, secrets: [token], additional_contexts: {more: more}}
            command: sleep 1000
            stop_signal: SIGKILL
            deploy: {update_config: {monitor: 100ms}}
        secrets:
          token: {file: token}
        """;

    private const string Dockerfile = """
        FROM localhost/base
        RUN --mount=target=/src --mount=type=secret,id=token --mount=from=more,target=/more \
            echo $(ls -A /src) $(cat /src/version /run/secrets/token /more/file) >/result && head -c 16 /dev/urandom >/random

        """;

    private static string Manual => File.ReadAllText($"{LabHarness.Repository}/docs/reference/builds.md");

    [Test]
    public async Task Unchanged_source_keeps_its_image_through_any_manager()
    {
        await using var lab = await StartAsync(2, "source");
        await DeployAsync(lab, "node1", "v1");
        var first = await ImageAsync(lab);
        Assert.That(await ResultAsync(lab), Is.EqualTo("version v1 hidden more"));

        Assert.That(await DeployAsync(lab, "node2", "v1"), Does.Contain(Kept).And.Not.Contain("Updating"));
        Assert.That(await ImageAsync(lab), Is.EqualTo(first));
        Assert.That(Manual, Does.Contain(Kept));

        (await lab.OnAsync("node1", "swarm", "image", "import", "-c", "ENV A=b", await LabHarness.ImageAsync(), "localhost/base")).Ok();
        await DeployAsync(lab, "node1", "v1");
        Assert.That(await ImageAsync(lab), Is.Not.EqualTo(first), "with a new base image");
    }

    [Test]
    [Category("Peers")]
    [Category("Long")]
    public async Task Buildx_builds_when_it_is_asked_or_needed_and_sends_only_new_layers()
    {
        const string TakesOver = "Using buildx on this machine, because ADD --chmod=u+x on line 4 needs BuildKit";
        var unpacked = $"{LabHarness.Repository}/artifacts/unpacked/docker";
        (await CommandResult.RunAsync($"{LabHarness.Repository}/tests/tools/unpack-recent-docker.sh", [], 600)).Ok();
        await using var docker = await StockEngine.StartOtherAsync($"{unpacked}/dockerd", CancellationToken.None);
        using var config = new TemporaryFolder();
        Directory.CreateSymbolicLink(config["cli-plugins"], $"{unpacked}/usr/libexec/docker/cli-plugins");
        string[] laptop = [$"DOCKER_HOST=unix://{docker.Folder}/run/docker.sock", $"DOCKER_CONFIG={config.Path}"];
        (await CommandResult.RunAsync("env", [.. laptop, "docker", "import", await LabHarness.ImageAsync(), "localhost/base"])).Ok();
        await using var lab = await StartAsync(1, "buildx");

        await DeployAsync(lab, "node1", "v1");
        Assert.That(await DeployAsync(lab, "node1", "v1", "buildx", laptop), Does.Contain(Kept));
        Assert.That(await DeployAsync(lab, "node1", "v2", "buildx", laptop), Does.Contain("Sending 1 of 2 layers"));
        Assert.That(await ResultAsync(lab), Is.EqualTo("version v2 hidden more"));
        Assert.That(await DeployAsync(lab, "node1", "v2", "manager", laptop), Does.Contain(Kept));

        Assert.That(await DeployAsync(lab, "node1", "v3", "auto", laptop, "ADD --chmod=u+x version /result"), Does.Contain(TakesOver));
        Assert.That(await ResultAsync(lab), Is.EqualTo("v3"));
        Assert.That(Manual, Does.Contain(TakesOver));
    }

    [Test]
    [Category("Long")]
    public async Task After_30_deployments_hosts_keep_only_the_images_that_the_history_needs()
    {
        await using var lab = await StartAsync(2, "thirty");
        for (var version = 1; version <= 30; version++)
        {
            await DeployAsync(lab, "node1", $"v{version}");
        }

        // Both hosts also have busybox, and node1 has the base image.
        await LabHarness.UntilAsync(
            async () => await CountAsync("node1") <= 7 && await CountAsync("node2") <= 6, "five builds are left", 300, everyMs: 5000,
            state: async () => (await lab.SwarmAsync("node1", "image", "ls", "--cluster")).Output);
        (await lab.SwarmAsync("node1", "stack", "rollback", "shop", "26")).Ok();
        Assert.That(await ResultAsync(lab), Is.EqualTo("version v26 hidden more"));

        async Task<int> CountAsync(string node) => (await lab.SwarmAsync(node, "image", "ls", "-aq")).Ok().Lines.Distinct().Count();
    }

    private static async Task<LabHarness> StartAsync(int managers, string name)
    {
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/install-packages.sh", ["buildah"], 600)).Ok();
        var lab = await LabHarness.SwarmAsync(managers, name, managers: managers, engine: "own");
        await lab.OnAsync("node1", "swarm", "image", "import", await LabHarness.ImageAsync(), "localhost/base");
        return lab;
    }

    private static async Task<string> DeployAsync(
        LabHarness lab, string node, string version, string builder = "auto", string[]? variables = null, string lastStep = "")
    {
        using var clone = new TemporaryFolder();
        (string Name, string Text)[] files =
        [
            ("compose.yaml", Compose), ("token", "hidden"), ("more/file", "more"), ("app/Dockerfile", Dockerfile + lastStep),
            ("app/Dockerfile.dockerignore", "Dockerfile*\n.env"), ("app/.env", clone.Path), ("app/version", version),
        ];
        foreach (var (name, text) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(clone[name])!);
            await File.WriteAllTextAsync(clone[name], text + "\n");
        }

        string[] command = ["swarm", "stack", "deploy", "--build", "--builder", builder, "-c", clone["compose.yaml"], "shop"];
        var result = (await lab.OnAsync(node, 300, ["env", .. variables ?? [], .. command])).Ok();
        return result.Error + result.Output;
    }

    private static async Task<string> ImageAsync(LabHarness lab) =>
        (await lab.OnAsync("node1", "swarm", "service", "inspect", "-f", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", "shop_web"))
            .Ok().Text;

    private static async Task<string> ResultAsync(LabHarness lab) =>
        (await lab.OnAsync("node1", "swarm", "run", "--rm", "--network", "none", await ImageAsync(lab), "cat", "/result")).Ok().Text;
}
