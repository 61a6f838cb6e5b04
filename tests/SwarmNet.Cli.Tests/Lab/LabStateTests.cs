using SwarmNet.Cli.Lab;

namespace SwarmNet.Cli.Tests.Lab;

/// <summary>The record of a lab, which several commands change at a time.</summary>
[NonParallelizable]
public sealed class LabStateTests
{
    private const string Folder = "SWARMNET_LABS";
    private readonly LabPaths _paths = new("race");
    private string _labs = null!;

    [SetUp]
    public void SetUp()
    {
        _labs = Directory.CreateTempSubdirectory("swarmnet-labs").FullName;
        Environment.SetEnvironmentVariable(Folder, _labs);
        New(8).Create(_paths);
    }

    [TearDown]
    public void TearDown()
    {
        Environment.SetEnvironmentVariable(Folder, null);
        Directory.Delete(_labs, recursive: true);
    }

    [Test]
    public async Task Commands_that_start_different_hosts_at_the_same_time_forget_none()
    {
        const int Starts = 50;

        // The lock is not fair. In rounds, a command waits for at most seven others, as it does in a real lab.
        for (var start = 1; start <= Starts; start++)
        {
            await Task.WhenAll(Enumerable.Range(1, 8).Select(host => Task.Factory.StartNew(
                () => LabState.Update(_paths, $"node{host}", node => node.Host = new ProcessMark(host, node.Host.StartTicks + 1)),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default)));
        }

        Assert.That(LabState.Load(_paths).Nodes.Select(node => node.Host), Is.EqualTo(Enumerable.Range(1, 8).Select(host => new ProcessMark(host, Starts))));
    }

    [Test]
    public void A_lab_is_made_once_and_a_command_that_comes_too_late_hears_that_it_ends()
    {
        Assert.That(() => New(1).Create(_paths), Throws.TypeOf<LabException>().With.Message.StartsWith("lab \"race\" is there already"));
        LabState.Forget(_paths);
        Assert.That(() => LabState.Update(_paths, "node1", _ => { }), Throws.TypeOf<LabException>().With.Message.Contains("swarm lab down --name race"));
        Assert.That(File.Exists(_paths.StateFile), Is.False);
    }

    [Test]
    public void A_record_of_format_1_opens_and_is_saved_in_the_current_format()
    {
        File.WriteAllText(_paths.StateFile, """
            {"Name": "race", "Nodes": [{"Name": "node1", "Address": "10.77.0.11", "Address6": "fd77::11",
              "Host": {"Pid": 7, "StartTicks": 8}, "Daemon": {"Pid": 9, "StartTicks": 10}}]}
            """);
        Assert.That(LabState.Load(_paths).Engine, Is.EqualTo(""));
        LabState.Update(_paths, "node1", node => node.Daemon = default);
        var saved = LabState.Load(_paths);
        Assert.That((saved.Format, saved.Node("node1").Host), Is.EqualTo((3, new ProcessMark(7, 8))));
    }

    [Test]
    public void A_record_of_a_newer_format_is_refused_and_stays()
    {
        const string Newer = """{"Format": 4, "Nodes": {}}""";
        File.WriteAllText(_paths.StateFile, Newer);
        const string Refusal = "has format 4, and this release reads formats up to 3";
        Assert.That(() => LabState.Update(_paths, "node1", _ => { }), Throws.TypeOf<LabException>().With.Message.Contains(Refusal));
        Assert.That(() => LabTeardown.DownAsync(_paths), Throws.TypeOf<LabException>().With.Message.Contains(Refusal));
        Assert.That(File.ReadAllText(_paths.StateFile), Is.EqualTo(Newer));

        using var list = new StringWriter();
        LabView.List(list);
        Assert.That(list.ToString(), Does.Contain("made by a newer release"));
    }

    [TestCase(0x300, ExpectedResult = "exited with status 3")]
    [TestCase(0x8b, ExpectedResult = "was killed by signal 11 (SIGSEGV)")]
    public string A_wait_status_is_put_into_words(int status) => LabDaemon.Describe(status);

    [Test]
    public async Task A_later_process_with_the_same_number_is_not_killed()
    {
        using var process = await Linux.NamespacedProcess.StartAsync(new() { FileName = "sleep", Arguments = ["60"] });
        var mark = ProcessMark.Of(process.Pid);
        await LabTeardown.KillAndWaitAsync(mark with { StartTicks = mark.StartTicks - 1 });
        mark.Signal(15);
        Assert.That((await process.WaitForExitAsync()).Signal, Is.EqualTo(15));
    }

    private static LabState New(int hosts) =>
        new() { Name = "race", Nodes = [.. Enumerable.Range(1, hosts).Select(host => new LabNode { Name = $"node{host}", Address = "", Address6 = "" })] };
}
