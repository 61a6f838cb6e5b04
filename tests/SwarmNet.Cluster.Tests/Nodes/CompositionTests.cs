namespace SwarmNet.Cluster.Tests;

/// <summary>Daemons with one more feature (SwarmNet.Composed), and daemons that are compiled without any (SwarmNet.Bare).</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
[Category("Long")]
public sealed class CompositionTests
{
    private const string Server = "mkdir -p /www && echo $PAGE >/www/index.html && exec httpd -f -h /www";

    private static string Composed => Path.Combine(TestContext.CurrentContext.TestDirectory, "SwarmNet.Composed");

    [Test]
    public async Task A_daemon_without_features_runs_a_swarm_and_refuses_their_labels()
    {
        await using var lab = await LabHarness.UpOfReleaseAsync(Composed, 2, "bare");
        await lab.InitAsync(2);
        (await lab.OnAsync("node1", "swarm", "network", "create", "--driver", "overlay", "back")).Ok();
        await lab.ServeAsync(
            "node1", "web", "2/2", "--replicas", "2", "--constraint", "node.role==worker", "--network", "back", "--publish", "8080:80",
            "--env", "PAGE=one", "--stop-grace-period", "1s", "--update-monitor", "1s", "busybox", "sh", "-c", Server);
        await lab.ServeAsync("node1", "client", "1/1", "--constraint", "node.role==manager", "--network", "back", "busybox", "sleep", "1d");

        // Both requests cross from the manager to the worker.
        await lab.PageAsync("http://10.77.0.11:8080", "one");
        await LabHarness.UntilAsync(
            async () => (await lab.InServiceAsync("client", "wget", "-qO-", "http://web")).Text == "one", "the overlay carries a request");

        (await lab.OnAsync("node1", "swarm", "service", "update", "--no-resolve-image", "--env-add", "PAGE=two", "web")).Ok();
        await lab.AnswerersAsync("http://10.77.0.11:8080", 1);
        Assert.That(await lab.CurlAsync("http://10.77.0.11:8080", 4), Is.All.EqualTo("two"));

        string[][] refused =
        [
            ["service", "update", "--detach", "--label-add", "swarmnet.accept-from=none", "web"],
            ["service", "update", "--detach", "--container-label-add", "swarmnet.fence-after=30s", "web"],
            ["network", "create", "--driver", "overlay", "--label", "swarmnet.isolate=deny", "closed"],
            ["node", "update", "--label-add", "swarmnet.remove-dead-nodes=1h", "node2"],
            ["update", "--floating-address", "10.77.0.100"],
        ];
        foreach (var command in refused)
        {
            var result = await lab.OnAsync("node1", ["swarm", .. command]);
            Assert.That(result.ExitCode, Is.Not.Zero, string.Join(' ', command));
            Assert.That(result.Error, Does.Contain("a feature that this daemon was built without"));
        }

        Assert.That(await ReadAsync(lab, "/swarmnet/floating"), Does.EndWith("404"));
    }

    [Test]
    public async Task A_daemon_that_is_compiled_without_features_plays_the_demo()
    {
        // The demo takes the file that it finds only where there is no SDK. A second copy of the script has a folder of its own.
        const string Play = """
            set -e
            rm -rf "$1" && mkdir -p "$1/artifacts/swarm" "$1/path" && cd "$1"
            ln -s "$0/demo.sh" "$0/scripts" . && ln -s "$2" artifacts/swarm/swarm
            export DOTNET_ROOT=$(dirname "$(readlink -f "$(command -v dotnet)")")
            for folder in /usr/sbin /usr/bin; do find $folder -mindepth 1 -maxdepth 1 ! -name dotnet -exec ln -sft path {} +; done
            export PATH=$PWD/path SWARMNET_LABS=/var/lib/swarmnet-labs-bare
            trap 'artifacts/swarm/swarm lab down --name demo >&2; rm -f "$SWARMNET_LABS/.lock"; rmdir "$SWARMNET_LABS"' EXIT
            ./demo.sh --keep
            pid=$(artifacts/swarm/swarm lab status --name demo --format json | sed -nE 's/.*"Pid": *([0-9]+).*/\1/p' | head -1)
            grep -o 'SwarmNet[A-Za-z.]*\.dll' /proc/$pid/maps | sort -u | xargs
            """;
        var folder = Path.Combine(LabHarness.Repository, "artifacts", "bare-demo");
        var demo = await CommandResult.RunAsync("bash", ["-c", Play, LabHarness.Repository, folder, Composed], seconds: 900);

        Assert.That(demo.ExitCode, Is.Zero, demo.Output + demo.Error);
        Assert.That(demo.Output, Does.Contain("The main job took "));
        Assert.That(demo.Lines[^1], Does.Contain("SwarmNet.EngineApi.dll").And.Not.Contain("Features"));
    }

    [Test]
    public async Task One_entry_adds_a_label_a_node_part_a_route_and_a_finding()
    {
        await using var lab = await LabHarness.UpOfReleaseAsync(Composed, 1, "greeting");
        (await lab.OnAsync("node1", "swarm", "init", "--advertise-addr", "10.77.0.11")).Ok();
        Assert.That(await DoctorAsync(), Does.Contain("node1 has no greeting"));
        Assert.That((await GreetAsync("hi")).Error, Does.Contain("the label swarmnet.greeting is \"hi\""));

        (await GreetAsync("ahoy")).Ok();
        await LabHarness.UntilAsync(
            async () => (await ReadAsync(lab, "/swarmnet/greeting", "-H", "Swarmnet-Read-Only: 1"))
                .StartsWith("\"ahoy\"", StringComparison.Ordinal),
            "a client that may only read gets the greeting");
        Assert.That(await DoctorAsync(), Is.Not.Empty.And.Not.Contain("has no greeting"));

        (await lab.OnAsync("node1", "swarm", "leave", "--force")).Ok();
        var steps = await File.ReadAllLinesAsync(Path.Combine(lab.Folder, "node1", "state", "greeter.log"));
        Assert.That(steps, Is.EqualTo(["start", "withdraw", "dispose"]));

        async Task<string> DoctorAsync() => (await lab.OnAsync("node1", "swarm", "doctor")).Text;

        Task<CommandResult> GreetAsync(string word) =>
            lab.OnAsync("node1", "swarm", "node", "update", "--label-add", $"swarmnet.greeting={word}", "node1");
    }

    /// <summary>The body and then the status of a request to the first node.</summary>
    private static async Task<string> ReadAsync(LabHarness lab, string path, params string[] flags) => (await CommandResult.RunAsync(
        "curl", ["-s", "-w", "%{http_code}", .. flags, "--unix-socket", lab.Socket("node1"), "http://node" + path])).Text;
}
