using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests;

/// <summary>Hosts with Docker Engine on one bridge, in a namespace of its own.</summary>
/// <param name="isRecent">Docker of Debian's unstable suite instead of the installed one.</param>
internal sealed class MigrationSite(bool isRecent) : IAsyncDisposable
{
    private readonly string _switch = $"migrate{Environment.ProcessId}";
    private readonly List<MigrationHost> _hosts = [];

    /// <summary>A folder that all hosts see.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("mig").FullName;

    /// <summary>Starts a host whose Docker has this <c>daemon.json</c>.</summary>
    public async Task<MigrationHost> AddAsync(string settings = "{}")
    {
        if (_hosts.Count == 0)
        {
            Assert.That(StockEngine.Obstacle, Is.Null);
            await ShellAsync($"""
                cd {LabHarness.Repository}
                scripts/install-packages.sh rsync strace
                {(isRecent ? "tests/tools/unpack-recent-docker.sh" : "")}
                ip netns add {_switch}
                ip -n {_switch} link add lan up type bridge
                """);
        }

        var file = Path.Combine(Folder, $"daemon{_hosts.Count}.json");
        await File.WriteAllTextAsync(file, settings);
        var dockerd = $"{(isRecent ? $"{LabHarness.Repository}/artifacts/unpacked/docker/" : "")}dockerd --config-file {file}";
        var engine = await StockEngine.StartAsync($"/run/netns/{_switch}", "lan", $"10.77.0.{51 + _hosts.Count}", dockerd, default);
        _hosts.Add(new MigrationHost(engine));
        await _hosts[^1].InstallAsync(dockerd);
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
