using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests;

/// <summary>A host with Docker Engine and SwarmNet, which runs the commands of the migration guide as they are printed.</summary>
internal sealed class MigrationHost(StockEngine engine) : IAsyncDisposable
{
    public string Name => engine.Name;

    public string Address => engine.InnerAddress;

    // The host has no systemd, and shares /var/lib and /root with the machine.
    private string Prelude => $$"""
        set -e
        export PATH=/run/bin:$PATH
        await() { for _ in $(seq 1200); do "$@" >/dev/null 2>&1 && return; sleep 0.1; done; "$@"; }
        gone() { ! kill -0 "$1"; }
        stop() { local pid; pid=$(cat "/run/$1.pid"); kill "$pid"; await gone "$pid"; }
        start() {
            local name=$1; shift
            setsid -f "$@" --pidfile "/run/$name.pid" --cgroup-parent /{{Name}} >>{{engine.Folder}}/$name.log 2>&1 </dev/null
            await "$name" ps
        }
        systemctl() {
            case $* in
            'disable --now docker.socket docker') stop docker; rm {{engine.Folder}}/dockerd.pid;;
            'enable --now docker') start docker dockerd;;
            'disable --now swarm') stop swarm;;
            'start swarm') start swarm swarm daemon --data-root {{engine.Folder}}/swarmnet;;
            'restart swarm') stop swarm; systemctl start swarm;;
            *) echo "unknown: systemctl $*"; return 1;;
            esac
        }
        """;

    public static async Task<MigrationHost> StartAsync(LabHarness lab, string address) =>
        new(await StockEngine.StartAsync(Path.Combine(lab.Folder, "switch.netns"), "lab0", address, default));

    public Task InstallAsync() => RunAsync($"mkdir /run/bin; ln -s {LabHarness.Binary} /run/bin/swarm; systemctl start swarm");

    /// <summary>Runs a script that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var own = script.Replace("/var/lib/swarmnet", $"{engine.Folder}/swarmnet", StringComparison.Ordinal)
            .Replace("/root/", "/run/home/", StringComparison.Ordinal);
        var output = await engine.OnHostAsync($"{Prelude}\n{own}\necho; echo succeeded", default);
        Assert.That(output, Does.EndWith("succeeded"), $"{Name}$ {script}\n{output}");
        return output[..^"succeeded".Length].Trim();
    }

    /// <summary>Waits until a script prints these lines, in any order.</summary>
    public async Task UntilAsync(string script, params string[] lines)
    {
        var last = "";
        try
        {
            await LabHarness.UntilAsync(
                async () => (last = await RunAsync($"{script} || true")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Order()
                    .SequenceEqual(lines.Order()),
                $"{Name}$ {script} prints {string.Join(", ", lines)}",
                seconds: 240,
                everyMs: 1000);
        }
        catch
        {
            TestContext.Out.WriteLine(last);
            throw;
        }
    }

    /// <summary>The names, times, owners and contents of Docker's swarm state and volumes.</summary>
    public Task<string> DockerStateAsync() => RunAsync(
        "cd /var/lib/docker; find swarm volumes -printf '%p %m %U %T@\\n' | sort; find swarm volumes -type f | sort | xargs cksum");

    public async ValueTask DisposeAsync()
    {
        if (TestContext.CurrentContext.Result.Outcome.Status == NUnit.Framework.Interfaces.TestStatus.Failed)
        {
            foreach (var log in Directory.GetFiles(engine.Folder, "*.log"))
            {
                TestContext.Out.WriteLine($"---- {log}\n{string.Join('\n', (await File.ReadAllLinesAsync(log)).TakeLast(40))}");
            }
        }

        await engine.DisposeAsync();
    }
}
