using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Tests.Images;
using SwarmNet.Engine.Tests.Registry;

namespace SwarmNet.Cluster.Tests;

/// <summary>The release folder as users get it, on two fresh hosts with systemd and sshd.</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Native")]
[Parallelizable]
#pragma warning disable CS0618 // The tutorial is the longest lab, so it must start first. No dependency among tests can say that.
[Order(1)]
#pragma warning restore CS0618
public sealed class ReleaseTests
{
    private const int UsualSeconds = 1600;
    private const int EmulatedSeconds = 7200;

    // What the sample relies on in Docker's official images, on top of Debian's programs.
    internal const string PostgresEntrypoint = """
        data=/var/lib/postgresql/data as='setpriv --reuid=postgres --regid=postgres --clear-groups' bin=/usr/lib/postgresql/15/bin
        chown postgres $data; chmod 700 $data
        if [ ! -e $data/PG_VERSION ]; then
            $as $bin/initdb -D $data --no-locale --auth-local=trust --auth-host=scram-sha-256 --pwfile="$POSTGRES_PASSWORD_FILE"
            echo 'host all all all scram-sha-256' >>$data/pg_hba.conf
        fi
        mkdir -p /var/run/postgresql; chown postgres /var/run/postgresql
        $as $bin/postgres -D $data -h '*' &
        trap 'kill -INT $!; wait' TERM
        wait
        """;

    private string _folder = null!;

    private TemporaryFolder? _hub;

    private string Release => Path.Combine(_folder, "release");

    [OneTimeSetUp]
    public async Task MakeReleaseAsync()
    {
        // The hosts see this machine's root file system, and /tmp may be another one.
        _folder = Path.Combine(LabHarness.Repository, "artifacts", $"release-test-{Environment.ProcessId}");
        Directory.CreateDirectory(_folder);
        await RunAsync("scripts/install-packages.sh", "openssh-client", "openssl", "buildah", "jq", "rsync");
        await RunAsync("scripts/unpack-packages.sh", "sshd", "openssh-server");
        await RunAsync("scripts/unpack-packages.sh", "ufw", "ufw");
        await RunAsync(
            "DPKG_DEB_COMPRESSOR_TYPE=gzip", "DPKG_DEB_COMPRESSOR_LEVEL=1",
            "scripts/release.sh", "--no-build", "--parts", "amd64", Release);
    }

    [OneTimeTearDown]
    public void RemoveRelease()
    {
        _hub?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Test]
    [Category("Long")]
    public async Task Lintian_finds_no_error()
    {
        await RunAsync("scripts/install-packages.sh", "lintian");
        var packages = Directory.GetFiles(Release, "*.deb");
        Assert.That(packages, Has.Length.EqualTo(2));
        await RunAsync(["lintian", "--allow-root", "--fail-on", "error", .. packages]);
    }

    [Test]
    [Category("Long")]
    public async Task A_host_is_added_over_SSH_and_each_obstacle_is_named()
    {
        await RunAsync("scripts/unpack-packages.sh", "sudo", "sudo");
        await OnTwoHostsAsync("node-add.sh", Release);
    }

    [Test]
    [Category("Long")]
    public Task The_RPM_is_installed_upgraded_and_removed() => OnTwoHostsAsync("rpm.sh", Release);

    [Test]
    public async Task The_README_and_the_tutorial_lead_to_HTTPS_and_through_updates() => AssertTutorialsOutput(
        await OnTwoHostsAsync("tutorial.sh", Release, (_hub ??= await MakeHubAsync()).Path, "first-site"), until: "Add a second site");

    [Test]
    [Category("Long")]
    public async Task The_whole_tutorial_leads_through_the_loss_of_each_host() =>
        AssertTutorialsOutput(await OnTwoHostsAsync("tutorial.sh", Release, (_hub ??= await MakeHubAsync()).Path));

    [Test]
    [Category("Long")]
    public async Task The_recipes_back_up_to_another_machine_and_patch_the_hosts() =>
        await OnTwoHostsAsync(
            "recipes.sh", Release, (_hub ??= await MakeHubAsync()).Path, await ComposeProgram.InstallAsync("restic", "restic"));

    [Test]
    [Category("Long")]
    [NonParallelizable]
    public async Task On_booted_machines_the_site_survives_an_upgrade_a_reboot_a_pause_and_a_power_cut()
    {
        await RunAsync("scripts/install-packages.sh", "wireguard-go");
        await RunAsync("tests/tools/guest-disk.sh", "artifacts/debian-13");
        await PlayAsync(EmulatedSeconds, "machines.sh", Release, (_hub ??= await MakeHubAsync()).Path);
    }

    private static void AssertTutorialsOutput(string transcript, string? until = null)
    {
        var steps = transcript.Split("\n# ");
        string[] pages = ["compose", "releases", "https", "database", "dead-host"];
        var sections = string.Concat(pages.Select(page => Guide.Read($"guides/{page}.md"))).Split("\n## ");

        // The first page's introduction shows the output of the README's commands, which are the first step.
        Guide.AssertPrinted(string.Concat(Guide.Blocks(sections[0])), steps[0]);
        foreach (var section in sections.Skip(1).TakeWhile(section => section.Split('\n')[0] != until))
        {
            var heading = section.Split('\n')[0];
            var printed = string.Join('\n', steps.Where(step => step.StartsWith($"{heading}\n", StringComparison.Ordinal)));
            Guide.AssertPrinted(string.Concat(Guide.Blocks(section)), printed);
        }
    }

    /// <summary>A registry's folder with the sample's images, which stands for Docker Hub.</summary>
    private async Task<TemporaryFolder> MakeHubAsync()
    {
        await RunAsync("scripts/unpack-packages.sh", "pebble", "pebble");
        var hub = new TemporaryFolder(Path.Combine(_folder, "hub"));
        var tools = new TarBuilder().File("entrypoint", PostgresEntrypoint);
        foreach (var tool in (string[])["psql", "pg_dump", "pg_isready"])
        {
            tools.Link($"usr/bin/{tool}", $"/usr/lib/postgresql/15/bin/{tool}");
        }

        var postgres = new TestImage { Command = ["sh", "-e", "/entrypoint"], HasHistory = true, Volume = "/var/lib/postgresql/data" }
            .PlainLayer(await RootfsAsync("postgresql-15", "postgresql-client-15", "perl-base", "dash", "coreutils", "util-linux"))
            .Layer(tools.ToArray());
        await TlsRegistry.WriteAsync(hub, "registry-1.docker.io", 443, postgres, "library/postgres", "17");
        var caddy = new TestImage
        {
            Command = ["sh", "-c", "XDG_DATA_HOME=/data exec caddy run --config /etc/caddy/Caddyfile --adapter caddyfile"],
        };
        caddy.PlainLayer(await RootfsAsync("caddy", "dash"))
            .File("etc/ssl/certs/ca-certificates.crt", await File.ReadAllTextAsync(hub["ca.pem"]));
        var traefik = new TestImage { Command = ["/traefik"], IsEntrypoint = true }.PlainLayer(await TraefikAsync())
            .File("etc/ssl/certs/ca-certificates.crt", await File.ReadAllTextAsync(hub["ca.pem"]));
        using (var registry = new TestRegistry(hub))
        {
            await traefik.PushAsync(registry, "library/traefik", "v3.7");
            await caddy.PushAsync(registry, "library/caddy", "2");
        }

        return hub;
    }

    private static Task<CommandResult> RunAsync(params string[] command) => RunAsync(UsualSeconds, command);

    private static async Task<CommandResult> RunAsync(int seconds, string[] command) =>
        (await CommandResult.RunAsync("env", ["-C", LabHarness.Repository, .. command], seconds)).Ok();

    private static Task<string> OnTwoHostsAsync(string script, params string[] arguments) => PlayAsync(UsualSeconds, script, arguments);

    private static async Task<string> PlayAsync(int seconds, string script, params string[] arguments)
    {
        var result = await RunAsync(seconds, ["unshare", "--net", $"tests/SwarmNet.Cluster.Tests/Releases/{script}", .. arguments]);
        TestContext.Out.WriteLine(result.Output);
        Assert.That(result.Lines[^1], Is.EqualTo("all held"), result.Error);
        return result.Output;
    }

    private async Task<byte[]> TraefikAsync()
    {
        var (archive, program) = (Path.Combine(_folder, "rootfs.tar"), await ComposeProgram.InstallAsync("traefik", "traefik"));
        await RunAsync("tar", "-chf", archive, "-C", "/", "lib64/ld-linux-x86-64.so.2", "-C", Path.GetDirectoryName(program)!, "traefik");
        return await File.ReadAllBytesAsync(archive);
    }

    private async Task<byte[]> RootfsAsync(params string[] packages)
    {
        var archive = Path.Combine(_folder, "rootfs.tar");
        await RunAsync(["scripts/debian-rootfs.sh", archive, .. packages]);
        return await File.ReadAllBytesAsync(archive);
    }
}
