namespace SwarmNet.Cluster.Tests.Tools;

/// <summary>Tools that build images, on a host with only our packages and buildah (<c>host.sh</c>).</summary>
[Category("Kernel")]
[Category("Long")]
public sealed class BuildToolTests
{
    private static readonly string _scripts = Path.Combine(LabHarness.Repository, "scripts");
    private static readonly string _tools = Path.Combine(LabHarness.Repository, "tests", "tools");
    private static readonly string _artifacts = Path.Combine(LabHarness.Repository, "artifacts");

    private string _package = "";

    [OneTimeSetUp]
    public async Task InstallAsync()
    {
        (await CommandResult.RunAsync($"{_scripts}/install-packages.sh", ["buildah"], 600)).Ok();
        var made = await CommandResult.RunAsync("env", ["DPKG_DEB_COMPRESSOR_TYPE=none", $"{_scripts}/package.sh", "97~tools"], 1800);
        _package = Path.Combine(LabHarness.Repository, made.Ok().Lines[^1]);
    }

    [OneTimeTearDown]
    public void RemovePackages() => Directory.GetFiles(_artifacts, "swarmnet*_97~tools_*.deb").ToList().ForEach(File.Delete);

    [Test]
    public Task A_build_honours_its_options_and_leaves_nothing_behind() => OnHostAsync("build.sh");

    [Test]
    public async Task Compose_builds_and_runs_an_application_that_reads_Dockers_folders() =>
        await OnHostAsync("compose.sh", await ComposeProgram.PathAsync());

    [Test]
    public async Task Testcontainers_builds_an_image_and_runs_and_removes_containers()
    {
        // Outside the repository, whose build settings are not a user's.
        using var folder = new Engine.Tests.TemporaryFolder();
        File.Copy($"{_tools}/testcontainers.cs", folder["program.cs"]);
        string[] build = ["build", folder["program.cs"], "--output", $"{_artifacts}/testcontainers", "--disable-build-servers"];
        (await CommandResult.RunAsync("dotnet", build, 600)).Ok();

        await OnHostAsync("testcontainers.sh", $"{_artifacts}/testcontainers/program.dll");
    }

    private async Task OnHostAsync(string script, params string[] arguments)
    {
        var here = Path.Combine(LabHarness.Repository, "tests", "SwarmNet.Cluster.Tests", "Tools");
        var image = $"{_artifacts}/busybox-tools.tar";
        File.Copy(await LabHarness.ImageAsync(), image, overwrite: true);
        string[] host = [$"{here}/host.sh", _package, image, $"{here}/{script}", .. arguments];

        var result = await CommandResult.RunAsync($"{_tools}/systemd-bed.sh", ["--timeout", "900", "--", .. host], 920);

        Assert.That(result.Lines[^1], Is.EqualTo("all held"), result.Output + result.Error);
    }
}
