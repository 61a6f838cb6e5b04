namespace SwarmNet.Cluster.Tests;

/// <summary>Docker's client and buildx build through a node's relay to a real BuildKit. The steps are in <c>buildkit.sh</c>.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Peers")]
[Parallelizable]
public sealed class BuildKitTests
{
    [Test]
    public async Task Plain_docker_build_stores_the_image_that_docker_run_then_runs()
    {
        await using var lab = await StartAsync("buildkit");
        await PlayAsync(lab, "plain");
    }

    [Test]
    [Category("Long")]
    public async Task Options_of_buildx_work_and_a_build_that_is_cut_off_fails()
    {
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/install-packages.sh", ["buildah"], 600)).Ok();
        await using var lab = await StartAsync("buildkit-all");
        await PlayAsync(lab, "options", "bake", "dockerode", "cancelled", "container");

        await RestartAsync(lab, """{"insecure-registries": ["10.77.0.11:5000"], "host-gateway-ips": ["192.0.2.7"]}""");
        await PlayAsync(lab, "uses_the_configured_gateway", "registries", "start_endless_build");
        await RestartAsync(lab, "{}");
        await PlayAsync(lab, "endless_build_has_failed", "start_endless_build");
        await lab.KillAsync("node1");
        await lab.StartAsync("node1");
        await PlayAsync(lab, "endless_build_has_failed", "plain");

        await RestartAsync(lab, """{"buildkit-image": "localhost:1/none"}""");
        await PlayAsync(lab, "fails_without_its_image");
        await RestartAsync(lab, """{"buildkit-address": "tcp://127.0.0.1:1234"}""");
        await PlayAsync(lab, "uses_an_address");
        await RestartAsync(lab, """{"buildkit": "off"}""");
        await PlayAsync(lab, "is_off");
    }

    [Test]
    [Category("Long")]
    public async Task The_newest_client_buildx_and_Compose_build_too()
    {
        string[] tools =
        [
            await ComposeProgram.InstallAsync("docker-cli", "docker-cli", "docker"),
            await ComposeProgram.InstallAsync("buildx", "docker-buildx"),
            await ComposeProgram.PathAsync(),
        ];
        await using var lab = await StartAsync("buildkit-new", tools);
        await PlayAsync(lab, "plain", "options", "policies", "bake", "compose");
    }

    private static async Task<LabHarness> StartAsync(string name, params string[] tools)
    {
        (await CommandResult.RunAsync($"{LabHarness.Repository}/tests/tools/unpack-recent-docker.sh", [], 600)).Ok();
        var lab = await LabHarness.UpAsync(1, name, engine: "own");
        try
        {
            foreach (var tool in tools)
            {
                var folder = Directory.CreateDirectory(Path.Combine(lab.Folder, "node1", "builds", "tools"));
                File.CreateSymbolicLink(Path.Combine(folder.FullName, Path.GetFileName(tool)), tool);
            }

            await PlayAsync(lab, "prepare");
            return lab;
        }
        catch
        {
            await lab.DisposeAsync();
            throw;
        }
    }

    private static async Task RestartAsync(LabHarness lab, string settings)
    {
        (await lab.LabAsync(60, "stop", "node1")).Ok();
        await File.WriteAllTextAsync(Path.Combine(lab.Folder, "node1", "etc", "daemon.json"), settings);
        await lab.StartAsync("node1");
    }

    private static async Task PlayAsync(LabHarness lab, params string[] steps)
    {
        var script = $"{LabHarness.Repository}/tests/SwarmNet.Cluster.Tests/Builds/buildkit.sh";
        (await lab.OnAsync("node1", 900, [script, Path.Combine(lab.Folder, "node1", "builds"), .. steps])).Ok();
    }
}
