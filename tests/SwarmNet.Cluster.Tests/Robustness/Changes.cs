using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>What an operator has just begun when a fault strikes.</summary>
internal enum Change
{
    None,
    UpdateWeb,
    UpdateDb,
    Deploy,
    Drain,
    RotateCa,
    ScheduleJob,

    /// <summary>The host of <c>journal</c> is drained, and the volume is on its way.</summary>
    DrainJournal,

    /// <summary>The volume of <c>journal</c> is on its way to <see cref="Round.Target"/>.</summary>
    MoveJournal,
}

/// <summary>Begins a round's change. After the healing, waits until the swarm has completed it by itself, and undoes it.</summary>
internal sealed class Changes(Workload workload)
{
    private long JobRuns => new FileInfo(Path.Combine(workload.Shared, "runs")) is { Exists: true } file ? file.Length : 0;

    public async Task BeginAsync(Round round)
    {
        var runs = JobRuns;
        await (round.Change switch
        {
            Change.UpdateWeb => workload.RunAsync(round.Witness, "service update -d --force web"),
            Change.UpdateDb => workload.RunAsync(round.Witness, "service update -d --force db"),
            Change.Deploy => workload.RunAsync(round.Witness, $"stack deploy -d --resolve-image never -c {await WriteStackAsync()} shop"),
            Change.Drain or Change.DrainJournal =>
                workload.RunAsync(round.Witness, $"node update -d --availability drain {round.Drained.Name}"),
            Change.MoveJournal =>
                workload.RunAsync(round.Witness, $"volume move -d journal {round.Target.Name}", orFailsWith: "being moved already"),
            Change.RotateCa => workload.RunAsync(round.Witness, "ca --rotate -d"),
            Change.ScheduleJob => workload.RunAsync(
                round.Witness,
                "service create -d --no-resolve-image --name job --mode replicated-job --schedule '@every 3s' "
                + $"--restart-condition none --mount type=bind,src={workload.Shared},dst=/shared --network back "
                + "busybox sh -c 'echo >>/shared/runs'",
                orFailsWith: "AlreadyExists"),
            _ => Task.CompletedTask,
        });
        if (round.Change == Change.ScheduleJob)
        {
            await JobRunsAgainAsync(runs);
        }
        else if (round.Change is Change.DrainJournal or Change.MoveJournal)
        {
            await LabHarness.UntilAsync(() => Task.FromResult(workload.Hosts.Any(host => host.CopiesVolume)), "the volume is on its way");
        }
    }

    public async Task EndAsync(Round round)
    {
        var manager = round.Witness;
        switch (round.Change)
        {
            case Change.Deploy:
                await UntilAsync(
                    "the stack runs", "/tasks?filters={\"service\":[\"shop_app\"],\"desired-state\":[\"running\"]}",
                    tasks => tasks.AsArray().Count(task => Invariants.IsRunning(task!)) == 3);
                await workload.RunAsync(manager, "stack rm shop");
                break;
            case Change.Drain or Change.DrainJournal:
                await UntilAsync(
                    $"{round.Drained.Name} is empty", $"/tasks?filters={{\"node\":[\"{round.Drained.Name}\"]}}",
                    tasks => !tasks.AsArray().Any(task => Invariants.IsRunning(task!)));
                await workload.RunAsync(manager, $"node update --availability active {round.Drained.Name}");
                break;
            case Change.MoveJournal:
                // The task runs on during the copy, so the swarm looks whole before the move stops it. A failed move is repeated.
                await workload.RunAsync(manager, $"volume move journal {round.Target.Name}", orFailsWith: "there already");
                break;
            case Change.RotateCa:
                await UntilAsync("the CA rotation ends", "/swarm", swarm => (bool?)swarm["RootRotationInProgress"] != true);
                break;
            case Change.ScheduleJob:
                // No run starts twice, so a schedule rests until the clock is back where it has been.
                await (round.Fault == Fault.ClockStep ? Task.CompletedTask : JobRunsAgainAsync(JobRuns));
                await workload.RunAsync(manager, "service rm job", orFailsWith: "not found");
                break;
            default:
                break;
        }

        Task UntilAsync(string what, string path, Func<JsonNode, bool> holds) =>
            LabHarness.UntilAsync(async () => await workload.ReadAsync(manager, path) is { } answer && holds(answer), what, everyMs: 500);
    }

    private Task JobRunsAgainAsync(long runs) => LabHarness.UntilAsync(() => Task.FromResult(JobRuns > runs), "the scheduled job runs");

    private async Task<string> WriteStackAsync()
    {
        var path = Path.Combine(workload.Lab.Folder, "shop.yml");
        await File.WriteAllTextAsync(path, $$"""
            services:
              app:
                image: busybox
                command: [/shared/task, web]
                volumes: ["{{workload.Shared}}:/shared"]
                ports: ["8081:80"]
                deploy: {replicas: 3}
            """);
        return path;
    }
}
