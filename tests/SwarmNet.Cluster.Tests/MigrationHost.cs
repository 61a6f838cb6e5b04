using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests;

/// <summary>A host with Docker Engine and SwarmNet. It has no systemd, so a script stands in for <c>systemctl</c>.</summary>
internal sealed class MigrationHost(StockEngine engine) : IAsyncDisposable
{
    public string Name => engine.Name;

    public string Address => engine.InnerAddress;

    /// <summary>The data root of SwarmNet.</summary>
    public string Root => $"{engine.Folder}/swarmnet";

    /// <summary>What <c>swarm migrate</c> reads from standard input.</summary>
    public string UnlockKey { get; set; } = "";

    private string Journal => $"{Root}/migration/journal.json";

    private string Config => $"{engine.Folder}/swarmnet.json";

    /// <summary>The step that the journal names; empty without a journal.</summary>
    public string Step =>
        File.Exists(Journal) ? System.Text.Json.Nodes.JsonNode.Parse(File.ReadAllText(Journal))![nameof(Step)]!.GetValue<string>() : "";

    public Task InstallAsync(string dockerd) => RunAsync($$"""
        mkdir /run/bin; ln -s {{LabHarness.Binary}} /run/bin/swarm
        echo '{"data-root": "{{Root}}", "cgroup-parent": "{{Name}}"}' >{{Config}}
        cat >/run/bin/systemctl <<'END'
        #!/bin/bash
        exec 9>/run/systemctl.lock; flock 9
        name=${*: -1}; name=${name%.*}
        runs() { [ -s /run/$name.pid ] && kill -0 "$(cat /run/$name.pid)"; } 2>/dev/null
        await() { for _ in $(seq 3000); do "$@" && return; sleep 0.05; done; return 1; }
        gone() { ! kill -0 "$1" 2>/dev/null; }
        answers() { curl -sf -m 1 --unix-socket "$1" http://host/_ping >/dev/null; }
        stop() { ! runs || { pid=$(cat /run/$name.pid); kill "$pid"; await gone "$pid"; rm -f {{engine.Folder}}/dockerd.pid; }; }
        launch() { setsid -f "$@" --pidfile /run/$name.pid >>{{engine.Folder}}/$name.log 2>&1 </dev/null 9>&-; await runs; }
        start() {
            runs || case $name in
            docker) [ ! -e /run/masked ] && launch {{dockerd}} --cgroup-parent /{{Name}};;
            swarm) launch swarm daemon --config-file {{Config}} && await answers /run/swarmnet/swarm.sock;;
            esac
        }
        case $1 in
        cat) [ "$2" = docker.service ];;
        is-active) runs;;
        is-enabled) if [ -e /run/masked ]; then echo masked; false; else [ ! -e /run/disabled ]; fi;;
        disable) touch /run/disabled;;
        enable) rm -f /run/disabled;;
        mask) touch /run/masked;;
        unmask) rm -f /run/masked;;
        stop | start) $1;;
        restart) stop && start;;
        *) echo "unknown: systemctl $*"; false;;
        esac
        END
        chmod +x /run/bin/systemctl
        systemctl start swarm.service
        """);

    /// <summary>Runs a script that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var output = await engine.OnHostAsync($"set -e; export PATH=/run/bin:$PATH\n{script}\necho; echo succeeded", default);
        Assert.That(output, Does.EndWith("succeeded"), $"{Name}$ {script}\n{output}");
        return output[..^"succeeded".Length].Trim();
    }

    /// <summary>Runs <c>swarm migrate</c>, which must succeed.</summary>
    public async Task<string> MigrateAsync(string flags = "") => Logged(await RunAsync(Command(flags)));

    /// <summary>Runs <c>swarm migrate</c>, which must refuse.</summary>
    public async Task<string> RefusedAsync(string flags = "") => Logged(await RunAsync($"{Command(flags)} && exit; [ $? = 1 ]"));

    /// <summary>
    /// Runs <c>swarm migrate</c> again and again until the journal names a step. Each run is killed just before it replaces the journal
    /// for the second time, so every step is done, left unrecorded, and repeated.
    /// </summary>
    public async Task KillAtEachStepAsync(string until, string flags = "")
    {
        const string Calls = "?rename,?renameat,renameat2";
        for (var repeats = 0; Step is var before && before != until;)
        {
            var killer = $"strace -o /dev/null -P {Journal}.tmp -e 'trace={Calls}' -e 'inject={Calls}:signal=KILL:when=2'";
            var output = Logged(await RunAsync($"{killer} {Command(flags)} || [ $? = 137 ]"));

            // The step that records what Docker runs may need a second write, if that has changed meanwhile.
            Assert.That(repeats = Step == before ? repeats + 1 : 0, Is.LessThan(3), output);
        }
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
    public Task<string> DockerStateAsync(string root) => RunAsync(
        $"cd {root}; find swarm volumes -printf '%p %m %U %T@\\n' | sort | cksum; find swarm volumes -type f | sort | xargs cksum | cksum");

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

    private string Command(string flags) => $"swarm migrate --config-file {Config} {flags} <<<'{UnlockKey}'";

    private string Logged(string output)
    {
        TestContext.Progress.WriteLine($"---- {DateTime.UtcNow:T} {Address}, now at \"{Step}\"\n{output}");
        return output;
    }
}
