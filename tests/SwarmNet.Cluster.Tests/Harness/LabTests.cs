namespace SwarmNet.Cluster.Tests;

/// <summary>The lab itself.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
[Category("Long")]
public sealed class LabTests
{
    [Test]
    public async Task Hosts_that_start_at_the_same_time_are_both_known_and_down_finds_what_is_left_outside_but_nothing_of_a_lab_beside()
    {
        await using var beside = await LabHarness.UpAsync(1, "beside");
        var neighbour = await LeaveOutsideAsync(beside);
        var before = MachineState.Capture();
        await using var lab = await LabHarness.UpAsync(2, "pair");
        (await lab.LabAsync(30, "stop", "--power-off", "node1")).Ok();
        (await lab.LabAsync(30, "stop", "--power-off", "node2")).Ok();
        foreach (var start in await Task.WhenAll(lab.LabAsync(60, "start", "node1"), lab.LabAsync(60, "start", "node2")))
        {
            start.Ok();
        }

        var status = (await lab.LabAsync(30, "status")).Ok().Lines;
        Assert.That(status.Count(line => line.Contains(" running ", StringComparison.Ordinal)), Is.EqualTo(2), string.Join('\n', status));
        await LeaveOutsideAsync(lab);

        (await lab.LabAsync(60, "down")).Ok();
        lab.AssertNothingLeft(before);
        Assert.That(MachineState.Capture().Processes, Does.Contain(neighbour));
        Assert.That((await beside.LabAsync(30, "status")).Ok().Text, Does.Contain(" running "));
    }

    [Test]
    public async Task The_end_of_each_daemon_is_recorded()
    {
        await using var lab = await LabHarness.UpAsync(1, "ends");
        (string[] Flags, string End)[] stops =
        [
            ([], "exited with status 0"), (["--kill"], "was killed by signal 9"), (["--power-off"], "ended when its host was powered off"),
        ];
        foreach (var (flags, end) in stops)
        {
            (await lab.LabAsync(60, "stop", [.. flags, "node1"])).Ok();
            await LabHarness.UntilAsync(
                async () => (await lab.LabAsync(30, "status")).Text.Contains($"The daemon of node1 {end}", StringComparison.Ordinal), end);
            (await lab.LabAsync(60, "start", "node1")).Ok();
            Assert.That((await lab.LabAsync(30, "status")).Text, Does.Not.Contain("The daemon of"));
        }

        var log = (await lab.LabAsync(30, "logs", "node1")).Ok().Lines;
        Assert.That(log.Count(line => line.StartsWith("lab: the daemon ", StringComparison.Ordinal)), Is.EqualTo(stops.Length));
    }

    /// <summary>A process on the lab's switch that outlives the command which started it; its command line.</summary>
    private static async Task<string> LeaveOutsideAsync(LabHarness lab)
    {
        const string Wait = "while true; do sleep 1; done";
        (await lab.OnAsync("outside", "sh", "-c", "setsid sh -c \"$0\" \"$1\" < /dev/null > /dev/null 2>&1 &", Wait, lab.Name)).Ok();
        var left = $"sh -c {Wait} {lab.Name} ";
        await LabHarness.UntilAsync(() => Task.FromResult(MachineState.Capture().Processes.Contains(left)), "the process that stays has started");
        return left;
    }
}
