using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests;

/// <summary>A lab of its own for a test: hosts in namespaces, started and driven through the <c>swarm</c> binary as a user would.</summary>
internal sealed partial class LabHarness : IAsyncDisposable
{
    /// <summary>Requests in a row after which each task of a small service has had its turn: they walk a table of so many slots, in no regular order.</summary>
    public const int Turns = 23;

    /// <summary>How long a test waits for what must come: several labs share the processors, and only a test that fails waits to the end.</summary>
    public const int PatienceSeconds = 120;

    private static readonly SemaphoreSlim _imageGate = new(1, 1);

    private readonly string _engine;

    private LabHarness(string name, string engine) => (Name, _engine) = (name, engine);

    /// <summary>The native file that is shipped, where <c>SWARMNET_BINARY</c> says it is, as <c>test.sh</c> does; else the same program for the runtime, which builds in seconds.</summary>
    public static string Binary { get; } =
        Environment.GetEnvironmentVariable("SWARMNET_BINARY") is { Length: > 0 } file ? file : Path.Combine(TestContext.CurrentContext.TestDirectory, "swarm");

    /// <summary>What runs containers where a test does not say it: <c>own</c>, or <c>docker</c> with <c>SWARMNET_TEST_ENGINE=docker</c>.</summary>
    public static string Engine { get; } = Environment.GetEnvironmentVariable("SWARMNET_TEST_ENGINE") is { Length: > 0 } engine ? engine : "own";

    /// <summary>The folder above all projects.</summary>
    public static string Repository { get; } = FindRepository(new DirectoryInfo(TestContext.CurrentContext.TestDirectory));

    public string Name { get; }

    /// <summary>Where the lab lives: <c>SWARMNET_LABS</c> is the folder of all labs, as for the binary.</summary>
    public string Folder => Path.Combine(Environment.GetEnvironmentVariable("SWARMNET_LABS") is { Length: > 0 } labs ? labs : "/var/lib/swarmnet-labs", Name);

    /// <summary>A folder that all hosts see, and that goes with the lab. Being in <c>/tmp</c>, it keeps no task on its host.</summary>
    public string SharedFolder => $"/tmp/swarmnet-{Name}-shared";

    /// <param name="nodes">Number of hosts.</param>
    /// <param name="purpose">A part of the lab's name.</param>
    /// <param name="engine"><see cref="Engine"/> when null.</param>
    /// <param name="layout">The network between the hosts, as for <c>swarm lab up --layout</c>; flat when null.</param>
    public static async Task<LabHarness> UpAsync(int nodes, string purpose, string? engine = null, string? layout = null)
    {
        var lab = new LabHarness($"t{Environment.ProcessId % 100_000}-{purpose}", engine ?? Engine);
        string[] network = layout is null ? [] : ["--layout", layout];
        (await lab.LabAsync(90, "up", ["--nodes", $"{nodes}", "--engine", lab._engine, .. network])).Ok();
        return lab;
    }

    /// <summary>A lab whose hosts run the daemon of <paramref name="binary"/>. A host that is stopped and started again runs this build.</summary>
    public static async Task<LabHarness> UpOfReleaseAsync(string binary, int nodes, string purpose, string layout = "flat")
    {
        var lab = new LabHarness($"t{Environment.ProcessId % 100_000}-{purpose}", "own");
        (await CommandResult.RunAsync(binary, ["lab", "up", "--name", lab.Name, "--nodes", $"{nodes}", "--layout", layout])).Ok();
        return lab;
    }

    /// <summary>A swarm on all hosts, the first ones its managers, with a busybox image on each.</summary>
    public static async Task<LabHarness> SwarmAsync(int nodes, string purpose, int managers = 1, string? engine = null)
    {
        var lab = await UpAsync(nodes, purpose, engine);
        try
        {
            await lab.InitAsync(nodes, managers: managers);
            return lab;
        }
        catch
        {
            await lab.ReportAsync();
            await lab.DisposeAsync();
            throw;
        }
    }

    /// <param name="nodes">Number of hosts.</param>
    /// <param name="init">More arguments of <c>swarm init</c>.</param>
    /// <param name="join">More arguments of <c>swarm join</c>, by the host's number.</param>
    /// <param name="manager">Address of the first host.</param>
    /// <param name="managers">How many of the hosts join as managers, the first one among them.</param>
    public async Task InitAsync(int nodes, string[]? init = null, Func<int, string[]>? join = null, string manager = "10.77.0.11", int managers = 1)
    {
        (await OnAsync("node1", ["swarm", "init", "--advertise-addr", manager, .. init ?? []])).Ok();
        var workerToken = (await OnAsync("node1", "swarm", "join-token", "-q", "worker")).Ok().Text;
        var managerToken = (await OnAsync("node1", "swarm", "join-token", "-q", "manager")).Ok().Text;
        for (var n = 1; n <= nodes; n++)
        {
            if (n > 1)
            {
                var isManager = n <= managers;
                await JoinAsync(
                    $"node{n}", isManager ? managerToken : workerToken, $"{new System.Net.IPEndPoint(System.Net.IPAddress.Parse(manager), 2377)}", isManager ? "manager" : "worker",
                    join?.Invoke(n) ?? []);
            }
        }

        await Task.WhenAll(Enumerable.Range(1, nodes).Select(n => ImportAsync($"node{n}")));
    }

    /// <summary>
    /// Creates a service and waits until it shows these replicas, such as <c>3/3</c>. The command line alone would watch them for five more seconds.
    /// </summary>
    public async Task ServeAsync(string manager, string name, string replicas, params string[] arguments)
    {
        (await SwarmAsync(manager, ["service", "create", "--detach", "--name", name, "--no-resolve-image", .. arguments])).Ok();
        await ReplicasAsync(name, replicas, manager: manager);
    }

    /// <summary>Gives a host the busybox image.</summary>
    public async Task ImportAsync(string node) =>
        (await OnAsync(node, "swarm", "image", "import", "--change", "CMD [\"sh\"]", await ImageAsync(), "busybox:latest")).Ok();

    public string Socket(string node) => Path.Combine(Folder, node, "run", "swarm.sock");

    public Task<CommandResult> LabAsync(int seconds, string verb, params string[] arguments) =>
        CommandResult.RunAsync(Binary, ["lab", verb, "--name", Name, .. arguments], seconds);

    /// <summary>Runs a command in a host, or <c>outside</c>. <c>swarm</c> itself needs no host but its socket, which takes a third of the processor time.</summary>
    public Task<CommandResult> OnAsync(string host, params string[] command) => OnAsync(host, PatienceSeconds, command);

    public Task<CommandResult> OnAsync(string host, int seconds, params string[] command) => command[0] == "swarm"
        ? SwarmAsync(host, seconds, command[1..])
        : CommandResult.RunAsync(Binary, ["lab", "exec", "--name", Name, host, "--", .. command], seconds);

    /// <summary>Runs the stock <c>docker</c> CLI against a host's socket.</summary>
    public Task<CommandResult> DockerAsync(string host, params string[] arguments) =>
        CommandResult.RunAsync("docker", ["-H", "unix://" + Socket(host), .. arguments], 90);

    /// <summary>Waits for a condition, asked every 200 ms or so.</summary>
    public static async Task UntilAsync(
        Func<Task<bool>> condition, string what, int seconds = PatienceSeconds, int everyMs = 200, Func<Task<string>>? state = null)
    {
        var deadline = Environment.TickCount64 + (seconds * 1000L);
        while (!await condition())
        {
            if (Environment.TickCount64 >= deadline)
            {
                Assert.Fail($"not within {seconds} s: {what}{(state is null ? "" : "\n" + await state())}");
            }

            await Task.Delay(everyMs);
        }
    }

    /// <summary>Waits until a service shows these replicas, such as <c>5/5</c>.</summary>
    public async Task ReplicasAsync(string service, string replicas, int seconds = PatienceSeconds, string manager = "node1")
    {
        try
        {
            await UntilAsync(
                async () => (await OnAsync(manager, "swarm", "service", "ls", "--format", "{{.Name}} {{.Replicas}}")).Lines.Contains($"{service} {replicas}"),
                $"{service} runs {replicas}",
                seconds);
        }
        catch
        {
            TestContext.Out.WriteLine((await OnAsync(manager, "swarm", "service", "ps", "--no-trunc", service)).Output);
            throw;
        }
    }

    /// <summary>The bodies of several requests from a client outside to a node's published port.</summary>
    public async Task<List<string>> CurlAsync(string url, int times, string from = "outside")
    {
        var answers = new List<string>();
        for (var i = 0; i < times; i++)
        {
            answers.Add((await OnAsync(from, "curl", "-sS", "-m", "5", url)).Ok().Text);
        }

        return answers;
    }

    /// <summary>Waits until a client outside gets this page. A container runs a moment before its server listens.</summary>
    public Task PageAsync(string url, string page) =>
        UntilAsync(async () => (await OnAsync("outside", "curl", "-s", "-m", "3", url)).Text == page, $"{url} answers {page}");

    /// <summary>Runs a command in the only running container of a service; its output.</summary>
    public async Task<CommandResult> InServiceAsync(string service, params string[] command)
    {
        var node = (await OnAsync("node1", "swarm", "service", "ps", service, "--filter", "desired-state=running", "--format", "{{.Node}}")).Ok().Text;
        var container = (await OnAsync(node, "swarm", "ps", "-q", "--filter", "name=^" + service)).Ok().Text;
        return await OnAsync(node, ["swarm", "exec", container, .. command]);
    }

    /// <summary>Waits until so many different tasks, and nobody else, answer a client outside; until then a request may fail.</summary>
    public async Task AnswerersAsync(string url, int tasks)
    {
        var last = "";
        try
        {
            await UntilAsync(
                async () =>
                {
                    var results = new List<CommandResult>();
                    for (var i = 0; i < 3 * tasks; i++)
                    {
                        results.Add(await OnAsync("outside", "curl", "-sS", "-m", "5", url));
                    }

                    last = string.Join("; ", results.Select(r => r.ExitCode == 0 ? r.Text : r.Error.Trim()).Distinct());
                    return results.TrueForAll(r => r.ExitCode == 0) && results.Select(r => r.Text).Distinct().Count() == tasks;
                },
                $"{tasks} tasks answer at {url}");
        }
        catch
        {
            TestContext.Out.WriteLine($"the last answers of {url}: {last}");
            throw;
        }
    }

    /// <summary>Prints what the daemons logged last; call it when a test fails.</summary>
    public async Task ReportAsync()
    {
        foreach (var log in Directory.Exists(Folder) ? Directory.GetDirectories(Folder).SelectMany(host => Directory.GetFiles(host, "daemon.log")).Order() : Enumerable.Empty<string>())
        {
            TestContext.Out.WriteLine($"---- {log}");
            foreach (var line in (await File.ReadAllLinesAsync(log)).TakeLast(60))
            {
                TestContext.Out.WriteLine(line);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (TestContext.CurrentContext.Result.Outcome.Status == NUnit.Framework.Interfaces.TestStatus.Failed)
        {
            await ReportAsync();
        }

        (await LabAsync(300, "down")).Ok();
        Linux.FileTree.Remove(SharedFolder);
    }

    /// <summary>A host that has left its swarm has no link and no rule of ours. A Docker engine has a bridge and rules of its own.</summary>
    public async Task AssertNoNetworkLeftAsync(string node)
    {
        var isOwn = _engine == "own";
        var links = (await OnAsync(node, "ip", "-o", "link")).Ok().Lines.Select(l => l.Split(": ")[1].Split('@')[0]);
        Assert.That(links.Where(link => isOwn || link != "docker0"), Is.EquivalentTo(new[] { "lo", "eth0" }), $"links on {node}");
        var rules = (await OnAsync(node, "nft", "list", "ruleset")).Ok().Text;

        // Docker's bridge needs forwarding, so the guard against routing stays.
        rules = isOwn ? rules : rules.Replace("swarmnet_forwarding", "", StringComparison.Ordinal);
        Assert.That(rules, isOwn ? Is.Empty : Does.Not.Contain("swarm").And.Not.Contain("swgw"), $"nf_tables on {node}");
    }

    /// <summary>What is left on this machine of a lab that is down: nothing, or the test fails.</summary>
    /// <param name="before">The machine before the lab, from a test that has it for itself: then no link may have come since.</param>
    public void AssertNothingLeft(MachineState? before = null)
    {
        var after = MachineState.Capture();
        Assert.Multiple(() =>
        {
            Assert.That(Directory.Exists(Folder), Is.False, "the lab's folder");
            Assert.That(MountTable.List().Select(m => m.MountPoint).Where(m => m.Contains(Name, StringComparison.Ordinal)), Is.Empty, "mounts");
            Assert.That(after.Cgroups.Where(c => c.Contains(Name, StringComparison.Ordinal)), Is.Empty, "control groups");
            Assert.That(after.Processes.Where(p => p.Contains(Name, StringComparison.Ordinal)), Is.Empty, "processes");
            Assert.That(before is null ? [] : after.Links.Except(before.Links), Is.Empty, "links");
        });
    }

    /// <summary>The path of a busybox image as a tar archive.</summary>
    public static async Task<string> ImageAsync()
    {
        await _imageGate.WaitAsync();
        try
        {
            var tar = Path.Combine(Path.GetTempPath(), $"swarmnet-busybox-{Environment.ProcessId}.tar");
            if (!File.Exists(tar))
            {
                (await CommandResult.RunAsync(Path.Combine(TestContext.CurrentContext.TestDirectory, "busybox-rootfs.sh"), [tar])).Ok();
            }

            return tar;
        }
        finally
        {
            _imageGate.Release();
        }
    }

    private static string FindRepository(DirectoryInfo? folder) => folder is null ? throw new DirectoryNotFoundException("SwarmNet.sln is in no folder above the tests")
        : File.Exists(Path.Combine(folder.FullName, "SwarmNet.sln")) ? folder.FullName : FindRepository(folder.Parent);
}
