namespace SwarmNet.Cluster.Tests;

/// <summary>Hosts with Docker Engine on one bridge, in a namespace of its own.</summary>
/// <param name="isRecent">Docker of Debian's unstable suite instead of the installed one.</param>
internal sealed class MigrationSite(bool isRecent) : IAsyncDisposable
{
    private static int s_sites;

    private readonly string _switch = $"m{Environment.ProcessId}s{Interlocked.Increment(ref s_sites)}";
    private readonly List<MigrationHost> _hosts = [];

    /// <summary>A folder that all hosts see.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("mig").FullName;

    /// <summary>Starts a host whose Docker has this <c>daemon.json</c>. Every other host, from the first, cannot mask its units.</summary>
    public async Task<MigrationHost> AddAsync(string settings = "{}")
    {
        if (_hosts.Count == 0)
        {
            await ShellAsync($"""
                cd {LabHarness.Repository}
                scripts/install-packages.sh docker.io rclone rsync strace systemd
                {(isRecent ? "tests/tools/unpack-recent-docker.sh" : "")}
                ip netns add {_switch}
                ip -n {_switch} link add lan up type bridge
                """);
        }

        var folder = Directory.CreateDirectory(Path.Combine(Folder, $"{_switch}h{_hosts.Count}")).FullName;
        _hosts.Add(new MigrationHost(folder, _switch, $"10.77.0.{51 + _hosts.Count}"));
        await _hosts[^1].InstallAsync(
            isRecent ? $"{LabHarness.Repository}/artifacts/unpacked/docker" : "/", settings, canMask: _hosts.Count % 2 == 0);
        return _hosts[^1];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.DisposeAsync();
        }

        await ShellAsync($"ip netns del {_switch} || true; rm -rf {Folder}");
    }

    private static async Task ShellAsync(string script) => (await CommandResult.RunAsync("bash", ["-ec", script], 900)).Ok();
}
