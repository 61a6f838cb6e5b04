using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests;

/// <summary>
/// The state folder and the backup that each release wrote (<c>tests/tools/record-state.sh</c>) open with all their content. The expected
/// values are that release's own API answers.
/// </summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class RecordedReleaseTests
{
    private const string RecordedLab = "/var/lib/swarmnet-labs/record";
    private const string Dependencies = "a secret\na setting\na later secret";

    private static readonly string[] _clusterObjects = ["swarm", "nodes", "services", "secrets", "configs", "networks"];

    /// <summary>Fields that describe the running system rather than what is stored.</summary>
    private static readonly string[] _volatile =
    [
        "Version", "UpdatedAt", "State", "Status", "ManagerStatus", "Description", "NetworkSettings", "Containers", "Source",
        "FeatureLevel", "WireGuard", "FloatingAddresses",
    ];

    private static string Folder => Path.Combine(TestContext.CurrentContext.TestDirectory, "State");

    private static IEnumerable<string> Releases() =>
        Directory.GetFiles(Folder, "release-*.tar.xz").Select(file => Path.GetFileName(file)["release-".Length..^".tar.xz".Length]);

    /// <summary>The gate opens the first release of each stored format, and the latest release.</summary>
    private static IEnumerable<TestCaseData> Cases() => Releases().Select(release =>
        release is "a74896d" or "6700f8a" or "4a0be1aa" or "6c1d81f0" ? new(release) : new TestCaseData(release).SetCategory("Long"));

    [Test]
    public void Every_release_has_a_recording() =>
        Assert.That(
            Releases(),
            Is.SupersetOf((string[])
            [
                "a74896d", "6700f8a", "0-2-0", "4a0be1aa", "423edcf8", "def45cdd", "c79b8568", "f0282135", "17ea176a", "4e793e41",
                "6c1d81f0",
            ]));

    [TestCaseSource(nameof(Cases))]
    public async Task The_state_folder_and_the_backup_open_with_all_their_content(string release)
    {
        // The recordings are of the built-in engine: its images, containers and volumes are part of what has to open.
        await using var lab = await LabHarness.UpAsync(1, release, engine: "own");
        try
        {
            var host = Path.Combine(lab.Folder, "node1");
            (await lab.LabAsync(30, "stop", "node1")).Ok();
            await UnpackAsync(release, lab, host);
            (await lab.LabAsync(90, "start", "node1")).Ok();

            var recorded = Recorded(host, "containers").AsArray().ToDictionary(c => (string)c!["Id"]!, c => (string)c!["Names"]![0]!);
            await AssertTasksSeeTheirDataAsync(lab, recorded.Keys);
            await AssertSameAsync(lab, host, [.. _clusterObjects, "volumes", "images", "containers"]);
            foreach (var (id, name) in recorded)
            {
                var expected = name == "/standalone" ? "in a volume"
                    : name.StartsWith("/shop_", StringComparison.Ordinal) ? "page 2"
                    : name.StartsWith("/reads-", StringComparison.Ordinal) ? "after the move" : Dependencies;
                Assert.That((await lab.SwarmAsync("node1", ["logs", id])).Ok().Text, Does.StartWith(expected), $"the log of {name}");
            }

            if (recorded.ContainsValue("/standalone"))
            {
                await LabHarness.UntilAsync(
                    async () => (await lab.SwarmAsync("node1", ["logs", "standalone"])).Text == "in a volume\nin a volume",
                    "the standalone container is restarted by its policy");
            }

            var hasMoves = recorded.Values.Any(name => name.StartsWith("/reads-", StringComparison.Ordinal));
            await (hasMoves ? AssertProtectionsHoldAsync(lab, recorded.Keys) : Task.CompletedTask);
            var hasStandby = Recorded(host, "services").AsArray().Any(service => (string?)service!["Spec"]!["Name"] == "copied");
            if (hasStandby)
            {
                (await lab.SwarmAsync("node1", "volume", "failover", "copied")).Ok();
                await AssertSiteIsBackAsync(lab);
            }

            var hasProject = recorded.Values.Any(name => name.StartsWith("/shop_", StringComparison.Ordinal));
            if (hasProject)
            {
                await AssertProjectRunsAsync(lab, version: 2);
                (await lab.SwarmAsync("node1", "stack", "rollback", "--detach", "shop")).Ok();
                await AssertProjectRunsAsync(lab, version: 1);
            }

            Assert.That(Directory.GetFiles(Path.Combine(host, "state"), "*.damaged*", SearchOption.AllDirectories), Is.Empty);

            (await lab.SwarmAsync("node1", ["leave", "--force"])).Ok();
            (await lab.SwarmAsync("node1", ["restore", "--advertise-addr", "10.77.0.11", Path.Combine(host, "swarm.backup")])).Ok();
            await AssertSameAsync(lab, host, _clusterObjects);
            if (hasMoves)
            {
                // The backup knows no generations, so the tasks wait for the lost node, which might have a later one.
                (await lab.SwarmAsync("node1", "node", "rm", "--force", "node2")).Ok();
                await AssertProtectionsHoldAsync(lab, recorded.Keys);
            }

            await AssertTasksSeeTheirDataAsync(lab, recorded.Keys);
            if (hasStandby)
            {
                await AssertSiteIsBackAsync(lab);
            }

            if (hasProject)
            {
                // A backup has a project's history, but not its files.
                var history = (await lab.SwarmAsync("node1", "stack", "history", "shop")).Ok();
                Assert.That(history.Lines.Count(line => line.Contains("succeeded", StringComparison.Ordinal)), Is.EqualTo(2), history.Text);
            }

            if (File.Exists(Path.Combine(host, "shop.tar")))
            {
                await AssertArchiveRestoresAsync(Path.Combine(host, "shop.tar"), release);
            }
        }
        catch
        {
            await lab.ReportAsync();
            throw;
        }
    }

    /// <summary>A new host has nothing of the project, so the image, the files and the data all come from its archive.</summary>
    private static async Task AssertArchiveRestoresAsync(string archive, string release)
    {
        await using var lab = await LabHarness.SwarmAsync(1, $"of-{release}", engine: "own");
        (await lab.SwarmAsync("node1", "stack", "restore", "--detach", archive)).Ok();
        await AssertProjectRunsAsync(lab, version: 2);
    }

    /// <summary>
    /// Puts the recording in the place of the host's state, with the paths of this lab in the place of the recorded one's.
    /// </summary>
    private static async Task UnpackAsync(string release, LabHarness lab, string host)
    {
        Directory.Delete(Path.Combine(host, "state"), recursive: true);
        (await CommandResult.RunAsync("tar", ["xJf", Path.Combine(Folder, $"release-{release}.tar.xz"), "-C", host])).Ok();
        foreach (var file in new[] { "api", "state/containers" }
            .SelectMany(f => Directory.GetFiles(Path.Combine(host, f), "*.json", SearchOption.AllDirectories)))
        {
            var text = await File.ReadAllTextAsync(file);
            await File.WriteAllTextAsync(
                file, text.Replace(RecordedLab, lab.Folder).Replace("swarmnet-lab-record", $"swarmnet-lab-{lab.Name}"));
        }
    }

    /// <summary>The service's program prints its secrets, its config and the volume's file.</summary>
    private static async Task AssertTasksSeeTheirDataAsync(LabHarness lab, IReadOnlyCollection<string> recorded)
    {
        List<string> running = [];
        await LabHarness.UntilAsync(
            async () => (running =
                [.. (await lab.SwarmAsync("node1", ["ps", "-q", "--no-trunc", "-f", "name=^web"])).Lines.Except(recorded)]).Count == 2,
            "two new tasks run");
        foreach (var id in running)
        {
            var log = "";
            await LabHarness.UntilAsync(
                async () => (log = (await lab.SwarmAsync("node1", ["logs", id])).Text).EndsWith("in a volume", StringComparison.Ordinal),
                "the task has printed the volume's file");
            Assert.That(log, Is.EqualTo(Dependencies + "\nin a volume"));
        }
    }

    /// <summary>Only the current copy of a moved volume is used, and the policy and WireGuard are in force.</summary>
    private static async Task AssertProtectionsHoldAsync(LabHarness lab, IReadOnlyCollection<string> recorded)
    {
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "ps", "-q", "--no-trunc", "-f", "name=^reads-arrived")).Lines
                .Except(recorded).ToList() is [var id] && (await lab.SwarmAsync("node1", "logs", id)).Text == "after the move",
            "a new task reads the moved volume");
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "info")).Text.Contains("WireGuard: on", StringComparison.Ordinal),
            "WireGuard is on");
        Assert.That((await lab.SwarmAsync("node1", "ps", "-aq", "-f", "name=^reads-left")).Ok().Text, Is.Empty);
        Assert.That((await lab.SwarmAsync("node1", "why", "reads-left")).Output, Does.Contain("is waiting for volume left"));
        Assert.That((await lab.SwarmAsync("node1", "why", "reads-arrived", "--from", "web")).Output, Does.Contain("policy denies web"));
    }

    /// <summary>The host holds the floating address, and runs the pinned image on what was the standby copy.</summary>
    private static async Task AssertSiteIsBackAsync(LabHarness lab)
    {
        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("node1", "ip", "-o", "address", "show", "to", "10.77.0.99")).Ok().Text.Length > 0,
            "the host has the floating address");
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "ps", "-q", "-f", "name=^copied")).Lines is [var id]
                && (await lab.SwarmAsync("node1", "logs", id)).Text == "in a pinned image\nin a standby copy",
            "a task reads the standby copy", state: async () => (await lab.SwarmAsync("node1", "why", "copied")).Output);
    }

    /// <summary>The project's task prints a file of its read-only path, one of its writable path, and the uploaded one.</summary>
    private static Task AssertProjectRunsAsync(LabHarness lab, int version) => LabHarness.UntilAsync(
        async () => (await lab.SwarmAsync("node1", "ps", "-q", "-f", "name=^shop_app")).Lines is [var id]
            && (await lab.SwarmAsync("node1", "logs", id)).Text == $"page {version}\nsettings {version}\nuploaded",
        $"a task reads version {version} of the project", state: async () => (await lab.SwarmAsync("node1", "why", "shop_app")).Output);

    private static async Task AssertSameAsync(LabHarness lab, string host, IEnumerable<string> kinds)
    {
        List<string> differences = [];
        foreach (var kind in kinds)
        {
            var path = kind switch { "images" => "images/json", "containers" => "containers/json?all=1", _ => kind };
            var answer = await CommandResult.RunAsync(
                "curl", ["-sSf", "--unix-socket", lab.Socket("node1"), $"http://engine/v1.41/{path}"]);
            differences.AddRange(Differences(kind, Recorded(host, kind), JsonNode.Parse(answer.Ok().Text)));
        }

        Assert.That(differences, Is.Empty);
    }

    private static JsonNode Recorded(string host, string kind) =>
        JsonNode.Parse(File.ReadAllText(Path.Combine(host, "api", kind + ".json")))!;

    /// <summary>Every recorded value that is missing or different now. Later releases may add fields and objects.</summary>
    private static IEnumerable<string> Differences(string path, JsonNode? recorded, JsonNode? now) => recorded switch
    {
        null => [],

        // The predefined networks are not stored: their ids come from the state folder's path.
        JsonObject network when (string?)network["Scope"] == "local" && (string?)network["Name"] is "bridge" or "host" or "none" => [],
        JsonObject fields => fields
            .Where(field => !_volatile.Contains(field.Key) || path.Contains(".Spec", StringComparison.Ordinal))
            .SelectMany(field => Differences($"{path}.{field.Key}", field.Value, (now as JsonObject)?[field.Key])),
        JsonArray items => items.SelectMany((item, index) => KeyOf(item) is { } key
            ? Differences($"{path}[{key}]", item, (now as JsonArray)?.FirstOrDefault(other => KeyOf(other) == key))
            : Differences($"{path}[{index}]", item, (now as JsonArray)?.ElementAtOrDefault(index))),
        _ => JsonNode.DeepEquals(recorded, now) ? [] : [$"{path} was {recorded.ToJsonString()} and is {now?.ToJsonString() ?? "missing"}"],
    };

    private static string? KeyOf(JsonNode? item) =>
        item is JsonObject fields ? (string?)(fields["ID"] ?? fields["Id"] ?? fields["Name"]) : null;
}
