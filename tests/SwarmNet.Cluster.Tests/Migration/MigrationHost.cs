namespace SwarmNet.Cluster.Tests;

/// <summary>A host with systemd, and with the units that Docker Engine and SwarmNet ship.</summary>
internal sealed class MigrationHost(string folder, string switchName, string address) : IAsyncDisposable
{
    /// <summary>The data root of SwarmNet.</summary>
    public const string Root = "/var/lib/swarmnet";

    private const string Journal = "swarmnet/migration/journal.json";

    public string Name => Path.GetFileName(folder);

    public string Address => address;

    /// <summary>What <c>swarm migrate</c> reads from standard input.</summary>
    public string UnlockKey { get; set; } = "";

    /// <summary>The step that the journal names; empty without a journal.</summary>
    public string Step => $"{folder}/lib/{Journal}" is var path && File.Exists(path)
        ? System.Text.Json.Nodes.JsonNode.Parse(File.ReadAllText(path))![nameof(Step)]!.GetValue<string>()
        : "";

    /// <summary>Boots it with the Docker below this folder, its <c>daemon.json</c>, and the image busybox.</summary>
    public async Task InstallAsync(string docker, string settings, bool canMask)
    {
        (await ScriptAsync("install", LabHarness.Binary, docker, canMask ? "vendor" : "etc")).Ok();
        await File.WriteAllTextAsync($"{folder}/etc/docker/daemon.json", settings);
        (await ScriptAsync("boot", switchName, address)).Ok();
        await RunAsync($"docker import {await LabHarness.ImageAsync()} busybox");
    }

    /// <summary>Cuts the power.</summary>
    public async Task HaltAsync() => (await ScriptAsync("halt")).Ok();

    /// <summary>Cuts the power, and boots again.</summary>
    public async Task RebootAsync()
    {
        await HaltAsync();
        (await ScriptAsync("boot", switchName, address)).Ok();
    }

    /// <summary>Runs a script that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var result = await ScriptAsync("run", $"exec 2>&1\n{script}");
        Assert.That(result.ExitCode, Is.Zero, $"{Name}$ {script}\n{result.Output}{result.Error}");
        return result.Output.Trim();
    }

    /// <summary>Runs <c>swarm migrate</c>, which must succeed.</summary>
    public async Task<string> MigrateAsync(string flags = "") => Logged(await RunAsync(Command(flags)));

    /// <summary>Runs <c>swarm migrate</c>, which must refuse.</summary>
    public async Task<string> RefusedAsync(string flags = "") => Logged(await RunAsync($"{Command(flags)} && exit; [ $? = 1 ]"));

    /// <summary>
    /// Runs <c>swarm migrate</c> again and again until the journal names a step. Each run is killed just before it replaces the journal
    /// for the second time, so every step is done, left unrecorded, and repeated. Returns the output of all runs.
    /// </summary>
    public async Task<string> KillAtEachStepAsync(string until, string flags = "")
    {
        const string Calls = "?rename,?renameat,renameat2";
        List<string> outputs = [];
        for (var repeats = 0; Step is var before && before != until;)
        {
            var killer = $"strace -o /run/trace -P /var/lib/{Journal}.tmp -e 'trace={Calls}' -e 'inject={Calls}:signal=KILL:when=2'";
            var output = Logged(await RunAsync($"{killer} {Command(flags)} || [ $? = 137 ]"));

            // The step that records what Docker runs may need a second write, if that has changed meanwhile.
            Assert.That(repeats = Step == before ? repeats + 1 : 0, Is.LessThan(3), output);
            outputs.Add(output);
        }

        return string.Concat(outputs);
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
            foreach (var log in Directory.GetFiles(folder, "*.log"))
            {
                TestContext.Out.WriteLine($"---- {log}\n{string.Join('\n', (await File.ReadAllLinesAsync(log)).TakeLast(40))}");
            }
        }

        await HaltAsync();
    }

    private Task<CommandResult> ScriptAsync(string verb, params string[] arguments) => CommandResult.RunAsync(
        $"{LabHarness.Repository}/tests/SwarmNet.Cluster.Tests/Migration/systemd-host.sh", [verb, folder, .. arguments], 300);

    private string Command(string flags) => $"swarm migrate {flags} <<<'{UnlockKey}'";

    private string Logged(string output)
    {
        TestContext.Progress.WriteLine($"---- {DateTime.UtcNow:T} {Address}, now at \"{Step}\"\n{output}");
        return output;
    }
}
