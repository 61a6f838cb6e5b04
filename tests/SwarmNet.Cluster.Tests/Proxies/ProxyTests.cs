using SwarmNet.Cluster.Tests.StackBackups;

namespace SwarmNet.Cluster.Tests.Proxies;

/// <summary>Real Traefik, with pebble as its certificate authority. Each journey is a shell script in this folder.</summary>
[Category("Kernel")]
[Parallelizable(ParallelScope.All)]
public sealed class ProxyTests
{
    private static readonly Lazy<Task<string>> s_flask = new(MakeFlaskAsync);

    private string _traefik = null!;

    [OneTimeSetUp]
    public async Task InstallAsync()
    {
        _traefik = await ComposeProgram.InstallAsync("traefik", "traefik");
        (await CommandResult.RunAsync(PathOf("scripts/unpack-packages.sh"), ["pebble", "pebble"], 300)).Ok();
    }

    [Test]
    [Category("Slow")]
    public Task Sites_share_a_proxy_through_their_changes_a_lost_quorum_and_a_lost_host() => RunAsync(3, "shared");

    [Test]
    [Category("Slow")]
    [Category("Long")]
    public Task A_projects_own_proxy_stays_with_its_labelled_services() => RunAsync(2, "own");

    [Test]
    [Category("Slow")]
    [Category("Long")]
    public Task Sites_prefer_the_node_of_another_projects_proxy() => RunAsync(3, "others");

    [Test]
    [Category("Slow")]
    [Category("Long")]
    public async Task Flask_replicas_share_the_requests_and_lose_none_in_an_update_a_drain_and_a_scale_down() =>
        await RunAsync(3, "spread", await s_flask.Value, await StackBackupTests.PostgresImage);

    [Test]
    [Category("Slow")]
    [Category("Long")]
    public async Task Flask_loses_no_request_through_a_canary_a_new_password_and_a_bad_release() =>
        await RunAsync(3, "recipes", await s_flask.Value, await StackBackupTests.PostgresImage);

    private static async Task<string> MakeFlaskAsync()
    {
        (await CommandResult.RunAsync(PathOf("scripts/install-packages.sh"), ["buildah"], 600)).Ok();
        var image = PathOf("artifacts/flask.tar");
        if (!File.Exists(image))
        {
            // The script adds libraries, but no Python modules.
            string[] packages =
            [
                "python3", "python3-minimal", "python3.11-minimal", "python3-psycopg2",
                "python3-flask", "python3-werkzeug", "python3-jinja2", "python3-markupsafe", "python3-itsdangerous", "python3-click",
                "gunicorn", "python3-gunicorn", "python3-pkg-resources",
            ];
            (await CommandResult.RunAsync(PathOf("scripts/debian-rootfs.sh"), [image, .. packages], 300)).Ok();
        }

        return image;
    }

    private static string PathOf(string file) => Path.Combine(LabHarness.Repository, file);

    private async Task RunAsync(int nodes, string script, params string[] more)
    {
        await using var lab = await LabHarness.UpAsync(nodes, $"proxy-{script}", "own");
        string[] arguments = [LabHarness.Binary, lab.Name, await LabHarness.ImageAsync(), _traefik, LabHarness.Repository, .. more];
        var result = await CommandResult.RunAsync(PathOf($"tests/SwarmNet.Cluster.Tests/Proxies/{script}.sh"), arguments, 900);
        TestContext.Out.WriteLine(result.Ok().Output);
    }
}
