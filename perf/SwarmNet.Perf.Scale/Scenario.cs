using System.Diagnostics;

namespace SwarmNet.Perf.Scale;

/// <summary>The steps of one run. Each row has the processor time of all managers, and the memory of the largest.</summary>
internal sealed class Scenario(string folder, int nodes, int tasks, ManagerApi[] managers) : IDisposable
{
    // Real workers have processors of their own. These share theirs, and miss heartbeats when many more tasks start at once.
    private const int MaxBacklog = 1000;

    private static readonly TimeSpan s_stepLimit = TimeSpan.FromMinutes(20);

    private readonly Fleet _fleet = new(folder);
    private readonly int[] _verdicts = new int[managers.Length];
    private ManagerApi _api = managers[0];
    private int _vanished;
    private int _running;

    // Every manager sees every verdict, for as long as it lives.
    private int Down => _verdicts.Max();

    /// <summary>Returns false if a living node was declared Down, or a task was replaced after the disruption.</summary>
    /// <param name="idle">The length of the idle step.</param>
    /// <param name="disrupt">A shell command that restarts the only manager, or kills the one of several whose number is $1.</param>
    public async Task<bool> RunAsync(TimeSpan idle, string disrupt)
    {
        var workload = new Workload(_api);
        await workload.PrepareAsync();
        using var ending = new CancellationTokenSource();
        var watching = Task.WhenAll(
            managers.Select((manager, i) => manager.WatchDownAsync(() => Interlocked.Increment(ref _verdicts[i]), ending.Token)));
        var large = Math.Max(1, tasks / 15);
        var services = Math.Max(1, (tasks - large - nodes) / Workload.SmallReplicas);

        Console.WriteLine("| step | seconds | processor seconds | memory, MiB | living nodes declared Down | workers' lag, s |");
        Console.WriteLine("| --- | ---: | ---: | ---: | ---: | ---: |");
        var empty = Usage().Bytes;
        await StepAsync($"{nodes:N0} nodes join", JoinAsync);
        var joined = await StepAsync($"idle for {idle.TotalSeconds} s", () => Task.Delay(idle));
        var small = services * Workload.SmallReplicas;
        await StepAsync(
            $"{services:N0} services of {Workload.SmallReplicas}", () => StartAsync(workload.CreateSmallAsync(services, PaceAsync), small));
        await StepAsync($"one service of {large:N0}", () => StartAsync(workload.CreateLargeAsync(large), large));
        var loaded = await StepAsync("a global service", () => StartAsync(workload.CreateGlobalAsync(), nodes));
        var created = _running;
        await StepAsync($"Traefik's poll of {services + 2:N0} services", workload.PollAsync);
        await StepAsync("`node ls`, `service ls`, `service ps`", workload.ListAsync);
        await StepAsync($"update of {large:N0} tasks, 200 at a time", () => UpdateAsync(workload, large));
        await StepAsync("a tenth of the nodes vanish", VanishAsync);
        var before = (await _fleet.CountAsync()).Started;
        await StepAsync(managers.Length > 1 ? "the leader is killed" : "the manager restarts", () => DisruptAsync(disrupt));
        var replaced = (await _fleet.CountAsync()).Started - before;
        var ghosts = (await _api.GetAsync("nodes")).AsArray().Count - nodes - managers.Length;
        await ending.CancelAsync();
        await watching;

        Console.WriteLine();
        Console.WriteLine($"memory per node: {(joined - empty) / 1024.0 / nodes:F0} KiB");
        Console.WriteLine($"memory per task: {(loaded - joined) / 1024.0 / created:F1} KiB");
        Console.WriteLine($"tasks: {created:N0}; replaced in the last step: {replaced}; nodes left by failed joins: {ghosts}");
        return Down == _vanished && replaced == 0;
    }

    public void Dispose()
    {
        _fleet.Dispose();
        Array.ForEach(managers, manager => manager.Dispose());
    }

    private static async Task UntilAsync(string what, Func<Task<bool>> condition, int pauseMs = 500)
    {
        var (clock, failure) = (Stopwatch.StartNew(), (Exception?)null);
        while (clock.Elapsed < s_stepLimit)
        {
            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (HttpRequestException e)
            {
                // No leader yet.
                failure = e;
            }

            await Task.Delay(pauseMs);
        }

        throw new TimeoutException($"not within {s_stepLimit.TotalMinutes} minutes: {what}", failure);
    }

    /// <summary>Prints a row, and returns the memory after the step.</summary>
    private async Task<long> StepAsync(string title, Func<Task> step)
    {
        var (clock, before, down) = (Stopwatch.StartNew(), Usage().Seconds, Down - _vanished);
        await step();
        var ((seconds, bytes), lost) = (Usage(), Down - _vanished - down);
        var lag = await _fleet.TakeLagAsync();
        Console.WriteLine(
            $"| {title} | {clock.Elapsed.TotalSeconds:F1} | {seconds - before:F3} | {bytes >> 20:N0} | {lost} | {lag:F1} |");
        return bytes;
    }

    private (double Seconds, long Bytes) Usage() => managers.Select(manager => manager.Usage())
        .Aggregate((sum, one) => (sum.Seconds + one.Seconds, Math.Max(sum.Bytes, one.Bytes)));

    private async Task JoinAsync()
    {
        var token = (string)(await _api.GetAsync("swarm"))["JoinTokens"]!["Worker"]!;
        await _fleet.JoinAsync(nodes, $"{(await _api.GetAsync("info"))["Swarm"]!["NodeAddr"]}:2377", token);
    }

    private Task PaceAsync(int created) =>
        UntilAsync("the workers catch up", async () => created - (await _fleet.CountAsync()).Running <= MaxBacklog);

    private async Task StartAsync(Task creation, int count)
    {
        await creation;
        _running += count;
        await UntilAsync("the tasks run", async () => (await _fleet.CountAsync()).Running == _running);
        await UntilAsync("the manager knows that they run", async () => (await _api.GetAsync("services?status=true")).AsArray()
            .Sum(service => (int)service!["ServiceStatus"]!["RunningTasks"]!) >= _running, 2000);
    }

    private async Task UpdateAsync(Workload workload, int count)
    {
        var started = (await _fleet.CountAsync()).Started + count;
        await workload.UpdateLargeAsync();
        await UntilAsync("the new tasks run", async () => (await _fleet.CountAsync()).Started >= started);
        await UntilAsync(
            "the update is complete",
            async () => (string?)(await _api.GetAsync("services/large"))["UpdateStatus"]?["State"] == "completed");
    }

    private async Task VanishAsync()
    {
        var down = Down;
        _vanished = Math.Max(1, nodes / 10);
        await _fleet.VanishAsync(_vanished);

        // The global service's tasks are not replaced.
        _running -= _vanished;
        await UntilAsync(
            "their tasks run elsewhere", async () => Down >= down + _vanished && (await _fleet.CountAsync()).Running == _running);
    }

    private async Task DisruptAsync(string command)
    {
        // The leader may have changed since the start.
        var leader = ((string)(await _api.GetAsync("nodes")).AsArray()
            .First(node => (bool?)node!["ManagerStatus"]?["Leader"] == true)!["Description"]!["Hostname"]!)["node".Length..];
        using var shell = Process.Start("sh", ["-c", $"{{ {command}; }} >&2", "sh", leader]);
        await shell.WaitForExitAsync();
        if (shell.ExitCode != 0)
        {
            throw new InvalidOperationException($"failed: {command}");
        }

        _api = managers[leader == "1" ? ^1 : 0];
        var living = nodes - _vanished;

        // A new leader first marks all nodes as unknown.
        var lost = managers.Length > 1 ? 1 : 0;
        await UntilAsync(
            "all nodes are back",
            async () => (await _fleet.CountAsync()).Connected == living && (await _api.GetAsync("nodes")).AsArray()
                .Count(node => (string?)node!["Status"]!["State"] == "ready") == living + managers.Length - lost,
            2000);
        _vanished += lost;
        await UntilAsync("the killed leader is Down", () => Task.FromResult(Down >= _vanished));
    }
}
