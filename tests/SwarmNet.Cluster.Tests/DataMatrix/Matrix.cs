using System.Text.Json.Nodes;
using SwarmNet.Cluster.Tests.Projects;
using SwarmNet.Cluster.Tests.Robustness;

namespace SwarmNet.Cluster.Tests.DataMatrix;

/// <summary>The columns of the manual's table, in the order in which they are played.</summary>
internal enum Mishap
{
    Deployment,
    Restart,
    Update,
    Prune,
    Reboot,
    DeadHost,
    Drain,
}

/// <summary>What has become of one slot's data.</summary>
internal sealed record Outcome(string Slot, MountKind Kind, Mishap Mishap, string Text)
{
    public const string Lost = "Lost";
}

/// <summary>
/// Puts services with every kind of mount on node2, and strikes that node while node3 could take them. The oracle is that a task finds
/// what was last written, or waits and says why.
/// </summary>
internal sealed class Matrix(LabHarness lab, string client, Way[] ways, MountKind[] kinds) : IDisposable
{
    private const string Home = "node2";
    private const string Spare = "node3";

    private readonly LabProject _project = new(lab) { Binary = client };
    private readonly HttpClient _api = FaultClient.Client(lab.Socket("node1"));
    private readonly List<MatrixDeployer> _deployers = [];
    private readonly List<Cell> _cells = [];
    private readonly List<Outcome> _outcomes = [];
    private string _value = "";
    private int _version;

    private IEnumerable<string> Services => _cells.Select(cell => cell.Service).Distinct();

    /// <summary>Without mishaps, writers and readers are deployed at once, and every node may take them.</summary>
    public async Task<List<Outcome>> PlayAsync(params Mishap[] mishaps)
    {
        _deployers.AddRange(ways.Select(way => new MatrixDeployer(lab, _project, way, kinds)));
        await (mishaps.Length == 0 ? DeployAtOnceAsync() : DeployAsync());
        foreach (var mishap in mishaps)
        {
            await GatherAsync();
            await WriteAsync($"before-{mishap}");
            var before = await SettleAsync("all run", (_, task) => task.IsRunning);
            await (mishap switch
            {
                Mishap.Restart => RestartAsync(before),
                Mishap.Update => UpdateAsync(before),
                Mishap.Prune => PruneAsync(before),
                Mishap.Reboot => RebootAsync(before),
                Mishap.DeadHost => KillHostAsync(before),
                _ => DrainAsync(before),
            });
        }

        return _outcomes;
    }

    public void Dispose()
    {
        _api.Dispose();
        _project.Dispose();
    }

    /// <summary>The readers come later, when the scheduler would prefer the empty node.</summary>
    private async Task DeployAsync()
    {
        await SetAsync("node1", "pause");
        await SetAsync(Spare, "pause");
        foreach (var isReader in (bool[])[false, true])
        {
            _cells.AddRange(CellsOf(isReader));
            await Task.WhenAll(_deployers.Select(deployer => deployer.DeployAsync(_version, isReader)));
            await SettleAsync("all have started", (_, task) => task.IsRunning);
            await (isReader ? JudgeAsync(Mishap.Deployment, _ => "Kept") : WriteAsync("first"));
            await SetAsync(Spare, "active");
        }
    }

    private async Task DeployAtOnceAsync()
    {
        _cells.AddRange([.. CellsOf(isReader: false), .. CellsOf(isReader: true)]);
        await Task.WhenAll(_deployers.Select(deployer => deployer.DeployAsync(_version, hasReaders: true)));
        await SettleAsync("all have started", (_, task) => task.IsRunning);
        await WriteAsync("first");
        await JudgeAsync(Mishap.Deployment, _ => "Kept");
    }

    private IEnumerable<Cell> CellsOf(bool isReader) =>
        from deployer in _deployers
        from kind in kinds
        where kind.HasReader || !isReader
        from slot in Enumerable.Range(1, kind.Replicas)
        select new Cell(deployer.ServiceOf(kind, isReader), slot, kind, isReader);

    /// <summary>Brings back the tasks that have left. Whether that keeps their data is not judged.</summary>
    private async Task GatherAsync()
    {
        var away = (await SettleAsync("all run", (_, task) => task.IsRunning)).Where(one => one.Value.Node != Home).ToList();
        if (away.Count > 0)
        {
            await SetAsync(Spare, "drain");
            await SettleAsync("all are back", (_, task) => task is { IsRunning: true, Node: Home });
            await SetAsync(Spare, "active");
        }
    }

    private async Task RestartAsync(Dictionary<Cell, TaskView> before)
    {
        await ForEachAsync(_cells, cell => _project.SwarmAsync("exec", cell.Name, "sh", "-c", "kill 1"));
        await JudgeSuccessorsAsync(Mishap.Restart, before);
    }

    private async Task UpdateAsync(Dictionary<Cell, TaskView> before)
    {
        _version++;
        await Task.WhenAll(_deployers.Select(deployer => deployer.DeployAsync(_version, hasReaders: true)));
        await JudgeSuccessorsAsync(Mishap.Update, before);
    }

    /// <summary>The prunes run while no container has the volumes.</summary>
    private async Task PruneAsync(Dictionary<Cell, TaskView> before)
    {
        await RunAsync(["service", "scale", "-d", .. Services.Select(service => $"{service}=0")]);
        await LabHarness.UntilAsync(async () => (await lab.SwarmAsync(Home, "ps", "-q")).Ok().Text == "", "all have stopped");
        (await lab.DockerAsync(Home, "system", "prune", "--force", "--volumes")).Ok();
        (await lab.SwarmAsync(Home, "volume", "prune", "--force", "--all")).Ok();
        await RunAsync(["service", "scale", "-d", .. _cells.Select(cell => $"{cell.Service}={cell.Kind.Replicas}").Distinct()]);
        await JudgeSuccessorsAsync(Mishap.Prune, before);
    }

    private async Task RebootAsync(Dictionary<Cell, TaskView> before)
    {
        await HostAsync("stop", "--power-off");
        await HostAsync("start");
        await JudgeSuccessorsAsync(Mishap.Reboot, before);
    }

    private async Task KillHostAsync(Dictionary<Cell, TaskView> before)
    {
        await HostAsync("stop", "--power-off");
        var meanwhile = await SettleAsync("all run elsewhere or wait", (cell, task) => task.Id != before[cell].Id && task.IsSettled);
        var waiting = _cells.FindAll(cell => !meanwhile[cell].IsRunning);
        await ForEachAsync(waiting, async cell =>
            Assert.That((await _project.SwarmAsync("why", cell.Service)).Output, Does.Contain(Home), cell.Name));
        await HostAsync("start");
        await SettleAsync("all run again", (_, task) => task.IsRunning);
        await JudgeAsync(Mishap.DeadHost, cell => waiting.Contains(cell) ? "The task waits." : "Kept");
    }

    private async Task DrainAsync(Dictionary<Cell, TaskView> before)
    {
        var drain = await _project.SwarmAsync("node", "update", "--availability", "drain", Home);
        var after = await SettleAsync("all have left or are named", (cell, task) => task.IsRunning
            ? task.Node != Home || drain.Error.Contains($"{cell.Name}: keeps running", StringComparison.Ordinal)
            : task.IsSettled);
        var staying = _cells.FindAll(cell => after[cell].Id == before[cell].Id);
        Assert.That(drain.ExitCode, Is.EqualTo(after.Values.All(task => task is { IsRunning: true, Node: Spare }) ? 0 : 1), drain.Error);
        await ForEachAsync(staying, async cell =>
            Assert.That((await _project.SwarmAsync("why", cell.Service)).Output, Does.Contain($"keeps running on {Home}")));
        await SetAsync(Home, "active");
        await SettleAsync("all run again", (_, task) => task.IsRunning);
        await JudgeAsync(
            Mishap.Drain,
            cell => staying.Contains(cell) ? "The task keeps running." : after[cell].IsRunning ? "It moves." : "The task waits.");
    }

    private async Task JudgeSuccessorsAsync(Mishap mishap, Dictionary<Cell, TaskView> before)
    {
        await SettleAsync($"all run after the {mishap}", (cell, task) => task.IsRunning && task.Id != before[cell].Id);
        await JudgeAsync(mishap, _ => "Kept");
    }

    private async Task JudgeAsync(Mishap mishap, Func<Cell, string> ifKept) => await ForEachAsync(_cells, async cell =>
    {
        var isKept = await InAsync(cell, cell.Kind.Read) == ValueOf(cell);
        lock (_outcomes)
        {
            _outcomes.Add(new(cell.Name, cell.Kind, mishap, isKept ? ifKept(cell) : Outcome.Lost));
        }
    });

    private string ValueOf(Cell cell) => $"{_value}-{cell.Slot}";

    private Task WriteAsync(string value)
    {
        _value = value;
        return ForEachAsync(_cells.Where(cell => !cell.IsReader), cell => InAsync(cell, cell.Kind.Write));
    }

    /// <summary>A server may need a moment before it answers.</summary>
    private async Task<string> InAsync(Cell cell, string script)
    {
        CommandResult result = null!;
        await LabHarness.UntilAsync(
            async () => (result = await _project.SwarmAsync("exec", cell.Name, "sh", "-c", script, "-", ValueOf(cell))).ExitCode == 0,
            $"{cell.Name} runs {script}", state: () => Task.FromResult(result.Error));
        return result.Text;
    }

    private async Task<Dictionary<Cell, TaskView>> SettleAsync(string what, Func<Cell, TaskView, bool> isSettled)
    {
        Dictionary<Cell, TaskView> tasks = [];
        IEnumerable<Cell> Open() => _cells.Where(cell => !tasks.TryGetValue(cell, out var task) || !isSettled(cell, task));
        await LabHarness.UntilAsync(
            async () =>
            {
                tasks = await TasksAsync();
                return !Open().Any();
            },
            what, everyMs: 500,
            state: async () => string.Join('\n', Open().Select(cell => $"{cell.Name}: {tasks.GetValueOrDefault(cell)}"))
                + (await _project.SwarmAsync("why")).Output);
        return tasks;
    }

    /// <summary>The newest task of each slot that is meant to run.</summary>
    private async Task<Dictionary<Cell, TaskView>> TasksAsync()
    {
        async Task<JsonArray> ListAsync(string path) => JsonNode.Parse(await _api.GetStringAsync($"http://swarm/{path}"))!.AsArray();
        var nodes = (await ListAsync("nodes")).ToDictionary(node => $"{node!["ID"]}", node => $"{node!["Description"]!["Hostname"]}");
        var services = (await ListAsync("services")).ToDictionary(one => $"{one!["ID"]}", one => $"{one!["Spec"]!["Name"]}");
        var slots = (await ListAsync("tasks")).Where(task => $"{task!["DesiredState"]}" is "running" or "ready")
            .OrderBy(task => (DateTimeOffset)task!["CreatedAt"]!)
            .ToLookup(task => $"{services.GetValueOrDefault($"{task!["ServiceID"]}")}.{task!["Slot"]}", task => new TaskView(
                $"{task!["ID"]}", nodes.GetValueOrDefault($"{task["NodeID"]}"), $"{task["Status"]!["State"]}",
                $"{task["Status"]!["Err"]}"));
        return _cells.Where(cell => slots.Contains(cell.Name)).ToDictionary(cell => cell, cell => slots[cell.Name].Last());
    }

    private static Task ForEachAsync(IEnumerable<Cell> cells, Func<Cell, Task> action) =>
        Parallel.ForEachAsync(cells, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (cell, _) => await action(cell));

    private Task SetAsync(string node, string availability) => RunAsync(["node", "update", "-d", "--availability", availability, node]);

    private async Task HostAsync(string verb, params string[] flags) =>
        (await CommandResult.RunAsync(client, ["lab", verb, "--name", lab.Name, .. flags, Home])).Ok();

    private async Task RunAsync(string[] arguments) => (await _project.SwarmAsync(arguments)).Ok();

    private sealed record Cell(string Service, int Slot, MountKind Kind, bool IsReader)
    {
        public string Name => $"{Service}.{Slot}";
    }

    private sealed record TaskView(string Id, string? Node, string State, string Error)
    {
        public bool IsRunning => State == "running";

        /// <summary>Whether it runs, or waits for something that will not come by itself.</summary>
        public bool IsSettled =>
            IsRunning || (State == "pending" && Error.Length > 0 && !Error.EndsWith(" to move", StringComparison.Ordinal));
    }
}
