using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Tests.Images;
using SwarmNet.Engine.Tests.Registry;

namespace SwarmNet.Cluster.Tests;

/// <summary>The native file as people get it, on hosts of their own that systemd runs (<c>tests/tools/systemd-bed.sh</c>).</summary>
[Category("Kernel")]
[Category("Slow")]
[Category("Native")]
[Parallelizable(ParallelScope.All)]
public sealed class PackageTests
{
    private static readonly string _scripts = Path.Combine(LabHarness.Repository, "scripts");
    private static readonly Lazy<Task<string>> _nginx = new(() => RootfsAsync("nginx", "nginx", "nginx-common"));

    [Test]
    public async Task The_package_does_what_the_install_page_says_is_upgraded_under_running_containers_and_leaves_only_volumes_when_purged()
    {
        var (package, newer) = (await PackageAsync(), await PackageAsync("98~test"));
        using var hub = new TemporaryFolder(Path.Combine(LabHarness.Repository, "artifacts", "hub"));
        await TlsRegistry.WriteAsync(hub, "registry-1.docker.io", 443, await NginxAsync(), "library/nginx", "latest");
        var life = await InBedAsync(Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Packaging/package.sh"), "docs/guides/install.md", package, newer, hub.Path);
        Delete(package);
        Delete(newer);
        Assert.That(life.Lines[^1], Is.EqualTo("all held"), life.Output + life.Error);
    }

    /// <summary>The stock Docker CLI and <c>swarm</c> over SSH, and an Ansible play whose second run changes nothing.</summary>
    [TestCase("ssh")]
    [TestCase("ansible", "ansible", "python3-docker", "python3-jsondiff", "python3-yaml")]
    [Category("Long")]
    [NonParallelizable]
    public async Task A_host_with_only_the_two_packages_is_a_Docker_host(string tool, params string[] needed)
    {
        var unpack = Path.Combine(_scripts, "unpack-packages.sh");
        (await CommandResult.RunAsync(Path.Combine(_scripts, "install-packages.sh"), ["openssh-client"], 300)).Ok();
        (await CommandResult.RunAsync(unpack, ["sshd", "openssh-server"], 300)).Ok();
        if (needed.Length > 0)
        {
            (await CommandResult.RunAsync(unpack, [tool, .. needed], 600)).Ok();
        }

        var package = await PackageAsync($"97~{tool}");
        var script = Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Packaging/docker-host.sh");
        var held = await InBedAsync(script, tool, package, DockerPackage(package));
        Delete(package);
        Assert.That(held.Lines[^1], Is.EqualTo("all held"), held.Output + held.Error);
    }

    [TestCase("192.168.2")]
    [TestCase("192.0.2", Description = "Nodes on public addresses use WireGuard.")]
    [Category("Long")]
    public async Task Published_ports_overlays_names_and_the_way_out_work_where_firewalld_guards_the_host(string network)
    {
        // Only fetched: installed here, it would guard this machine.
        const string Fetch = """
            fetch() { apt-get install -qq --download-only --reinstall --no-install-recommends -o DPkg::Lock::Timeout=300 -o Dir::Cache::archives="$PWD" firewalld; }
            rm -rf "$0" && mkdir -p "$0/partial" && cd "$0" && { fetch || { flock /var/lib/apt apt-get update -qq && fetch; } } >&2 && ls "$PWD"/*.deb
            """;
        var folder = Path.Combine(LabHarness.Repository, "artifacts", "firewalld", network);
        var firewalld = (await CommandResult.RunAsync("bash", ["-c", Fetch, folder])).Ok().Lines;
        var script = Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Packaging/firewalld.sh");
        var held = await InBedAsync([script, "docs/guides/install.md", LabHarness.Binary, network, .. firewalld]);
        Assert.That(held.Lines[^1], Is.EqualTo("all held"), held.Output + held.Error);
    }

    [Test]
    [Category("Long")]
    public async Task The_file_plays_the_demo_where_there_is_no_NET()
    {
        const string Play = """
            rm -rf "$(dirname "$(readlink -f "$(command -v dotnet)")")" /usr/bin/dotnet ~/.dotnet
            ! command -v dotnet && SWARMNET_LABS=/run/labs ./demo.sh
            """;

        // The demo would fetch these, and the bed has no way out.
        await _nginx.Value;
        await RootfsAsync("registry", "docker-registry");
        var demo = await InBedAsync("bash", "-c", Play);
        Assert.That(demo.ExitCode, Is.Zero, demo.Output + demo.Error);
        Assert.That(demo.Lines[^1], Does.StartWith("The main job took "));
    }

    /// <summary>Not compressed, which would take half a minute.</summary>
    private static async Task<string> PackageAsync(params string[] version) =>
        (await CommandResult.RunAsync("env", ["DPKG_DEB_COMPRESSOR_TYPE=none", Path.Combine(_scripts, "package.sh"), .. version])).Ok().Lines[^1];

    private static string DockerPackage(string package) => $"artifacts/swarmnet-docker_{package.Split('_')[1]}_all.deb";

    private static void Delete(string package)
    {
        File.Delete(Path.Combine(LabHarness.Repository, package));
        File.Delete(Path.Combine(LabHarness.Repository, DockerPackage(package)));
    }

    private static async Task<string> RootfsAsync(string name, params string[] packages)
    {
        var archive = Path.Combine(LabHarness.Repository, "artifacts", name + ".tar");
        (await CommandResult.RunAsync(Path.Combine(_scripts, "debian-rootfs.sh"), [archive, .. packages], 300)).Ok();
        return archive;
    }

    /// <summary>Debian's nginx, with the page that it has when it is installed.</summary>
    private static async Task<TestImage> NginxAsync()
    {
        var site = new TarBuilder().Link("etc/nginx/sites-enabled/default", "/etc/nginx/sites-available/default").Link("var/www/html", "/usr/share/nginx/html");
        return new TestImage { Command = ["nginx", "-g", "daemon off;"] }.Layer(await File.ReadAllBytesAsync(await _nginx.Value)).Layer(site.ToArray());
    }

    private static Task<CommandResult> InBedAsync(params string[] command) => CommandResult.RunAsync(
        "env", ["-C", LabHarness.Repository, Path.Combine(LabHarness.Repository, "tests", "tools", "systemd-bed.sh"), "--timeout", "600", "--", .. command], 620);
}
