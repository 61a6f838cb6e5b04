using System.Formats.Tar;
using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.DataMatrix;

/// <summary>A swarm of a manager and two workers, of SwarmNet or of Docker.</summary>
/// <param name="Nodes">The host names, the manager first.</param>
/// <param name="Folder">A folder below <c>/tmp</c> that all hosts see.</param>
/// <param name="DockerAsync">Runs Docker's client against the host with this index, and returns its output.</param>
/// <param name="PowerOffAsync">Cuts the power of the first worker.</param>
internal sealed record MatrixSwarm(string[] Nodes, string Folder, Func<int, string[], Task<string>> DockerAsync, Func<Task> PowerOffAsync);

/// <summary>One service of the matrix.</summary>
internal sealed record ImageCell(ImageKind Kind, int Replicas, string Order)
{
    public string Name => $"{Kind.Name}-{Replicas}-{Order}";
}

/// <summary>What a service's clients would have seen.</summary>
/// <param name="Restarts">Whether all replicas served again after a crash.</param>
/// <param name="HasGap">Whether no replica served at some time of the update.</param>
/// <param name="Releases">What the replicas served after the update.</param>
/// <param name="KeepsData">Whether they had their earlier data by then.</param>
/// <param name="FailsOver">Whether all replicas served again after a host's death.</param>
internal sealed record ImageOutcome(bool Restarts, bool HasGap, string Releases, bool KeepsData, bool FailsOver);

/// <summary>
/// Takes each kind of image through a crash, an update and a host's death, with one and three replicas and both orders. Docker's routing
/// mesh needs IPVS, which not every kernel has, so the tasks note in a file when they begin and cease to serve.
/// </summary>
internal sealed class ImageMatrix(MatrixSwarm swarm)
{
    // A replica with data waits a minute for its dead host.
    private static readonly TimeSpan s_failoverTime = TimeSpan.FromSeconds(150);
    private static readonly TimeSpan s_stepTime = TimeSpan.FromSeconds(240);

    private readonly string _notes = Directory.CreateDirectory(Path.Combine(swarm.Folder, "notes")).FullName;

    public static ImageCell[] Cells { get; } =
    [
        .. from kind in ImageKind.All
           from replicas in (int[])[1, 3]
           from order in (string[])["start-first", "stop-first"]
           select new ImageCell(kind, replicas, order),
    ];

    public async Task<Dictionary<ImageCell, ImageOutcome>> PlayAsync()
    {
        await LoadImagesAsync();
        await ManagerAsync("node", "update", "--label-add", "single=yes", swarm.Nodes[1]);
        var first = await StepAsync(() => DeployAsync(release: 1), cell => cell.Replicas, s_stepTime);
        Assert.That(Cells.Where(cell => Starts(first[cell]).Count < cell.Replicas), Is.Empty, "all have started");

        var crashed = await StepAsync(KillAllAsync, cell => cell.Replicas, TimeSpan.FromSeconds(90));
        var serving = Cells.ToDictionary(cell => cell, cell => Starts(crashed[cell]).Count);
        var updated = await StepAsync(() => DeployAsync(release: 2), cell => serving[cell], s_stepTime);

        await ManagerAsync("node", "update", "--label-add", "single=yes", swarm.Nodes[2]);
        var names = (await swarm.DockerAsync(1, ["ps", "--format", "{{.Names}}"])).Split('\n');
        int Lost(ImageCell cell) => names.Count(name => name.StartsWith($"m_{cell.Name}.", StringComparison.Ordinal));
        var failedOver = await StepAsync(swarm.PowerOffAsync, Lost, s_failoverTime);

        return Cells.ToDictionary(cell => cell, cell => new ImageOutcome(
            Restarts: serving[cell] == cell.Replicas,
            HasGap: HasGap(serving[cell], updated[cell]),
            Releases: string.Join(' ', Starts(updated[cell]).Select(start => start[1]).Distinct().Order()),
            KeepsData: cell.Kind.HasData && DataOf(first[cell]).SetEquals(DataOf(updated[cell])),
            FailsOver: Lost(cell) > 0 && Starts(failedOver[cell]).Count == Lost(cell)));
    }

    private static List<string[]> Starts(string[] notes) => [.. notes.Select(note => note.Split(' ')).Where(words => words[0] == "up")];

    private static HashSet<string> DataOf(string[] notes) => [.. Starts(notes).Select(start => start[^1])];

    private static bool HasGap(int serving, string[] notes) => serving == 0 || notes.Any(note => (serving += note == "down" ? -1 : 1) == 0);

    /// <summary>Returns what each service has noted, once so many of its tasks have started and are running, or the time is up.</summary>
    private async Task<Dictionary<ImageCell, string[]>> StepAsync(Func<Task> step, Func<ImageCell, int> starts, TimeSpan timeout)
    {
        string FileOf(ImageCell cell) => Path.Combine(_notes, cell.Name);
        Array.ForEach(Cells, cell => File.WriteAllText(FileOf(cell), ""));
        await step();
        var deadline = DateTime.UtcNow + timeout;
        while (DateTime.UtcNow < deadline && (Cells.Any(cell => Starts(File.ReadAllLines(FileOf(cell))).Count < starts(cell))
            || !await IsSettledAsync(starts)))
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
        }

        return Cells.ToDictionary(cell => cell, cell => File.ReadAllLines(FileOf(cell)));
    }

    /// <summary>Whether the services that are expected to run have their replicas, and no more.</summary>
    private async Task<bool> IsSettledAsync(Func<ImageCell, int> starts)
    {
        var states = await ManagerAsync(
            ["service", "ps", "--format", "{{.Name}} {{.DesiredState}} {{.CurrentState}}", .. Cells.Select(cell => $"m_{cell.Name}")]);
        var tasks = states.Split('\n').Select(line => line.Trim(' ', '\\', '_').Split(' ')).Where(words => words[2] == "Running")
            .ToLookup(words => words[0][2..].Split('.')[0], words => words[1]);
        return Cells.All(cell => starts(cell) == 0 || tasks[cell.Name].SequenceEqual(Enumerable.Repeat("Running", cell.Replicas)));
    }

    private async Task KillAllAsync()
    {
        foreach (var worker in (int[])[1, 2])
        {
            await swarm.DockerAsync(worker, ["kill", .. (await swarm.DockerAsync(worker, ["ps", "-q"])).Split('\n')]);
        }
    }

    private async Task DeployAsync(int release)
    {
        var services = Cells.Select(cell => KeyValuePair.Create(cell.Name, (JsonNode?)ServiceOf(cell, release)));
        var file = Path.Combine(swarm.Folder, "stack.yaml");
        await File.WriteAllTextAsync(file, new JsonObject { ["version"] = "3.8", ["services"] = new JsonObject(services) }.ToJsonString());
        await ManagerAsync("stack", "deploy", "--resolve-image", "never", "-c", file, "m");
    }

    private JsonObject ServiceOf(ImageCell cell, int release)
    {
        var note = $"/notes/{cell.Name}";
        var program = $"{cell.Kind.Start}; trap 'echo down >>{note}; exit' TERM; "
            + $"echo up $(cat {cell.Kind.Served}) $(cat /data/id 2>/dev/null) >>{note}; : >/ready; sleep 1d & wait";
        return new()
        {
            ["image"] = cell.Kind.ImageOf(release),
            ["command"] = new JsonArray("sh", "-ec", program.Replace("$", "$$")),
            ["volumes"] = new JsonArray($"{_notes}:/notes"),
            ["healthcheck"] = new JsonObject { ["test"] = "[ -e /ready ]", ["interval"] = "4s", ["start_period"] = "2m" },
            ["deploy"] = new JsonObject
            {
                ["replicas"] = cell.Replicas,
                ["endpoint_mode"] = "dnsrr",
                ["update_config"] = new JsonObject { ["order"] = cell.Order },
                ["placement"] = new JsonObject
                {
                    ["constraints"] = new JsonArray(cell.Replicas == 1 ? "node.labels.single==yes" : "node.role==worker"),
                },
            },
        };
    }

    private async Task LoadImagesAsync()
    {
        foreach (var release in (int[])[1, 2])
        {
            var files = Path.Combine(swarm.Folder, "files.tar");
            await using (var source = new TarReader(File.OpenRead(await LabHarness.ImageAsync())))
            await using (var target = new TarWriter(File.Create(files)))
            {
                while (await source.GetNextEntryAsync() is { } entry)
                {
                    await target.WriteEntryAsync(entry);
                }

                await target.WriteEntryAsync(
                    new PaxTarEntry(TarEntryType.RegularFile, "src/release") { DataStream = new MemoryStream([(byte)('0' + release)]) });
            }

            foreach (var kind in ImageKind.All.DistinctBy(kind => kind.Volume))
            {
                var saved = Path.Combine(swarm.Folder, "image.tar");
                await ManagerAsync("import", "--change", $"VOLUME {kind.Volume}", files, kind.ImageOf(release));
                await ManagerAsync("save", "-o", saved, kind.ImageOf(release));
                await Task.WhenAll(swarm.DockerAsync(1, ["load", "-i", saved]), swarm.DockerAsync(2, ["load", "-i", saved]));
            }
        }
    }

    private Task<string> ManagerAsync(params string[] arguments) => swarm.DockerAsync(0, arguments);
}
