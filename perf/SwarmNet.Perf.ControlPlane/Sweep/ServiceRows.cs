using System.Diagnostics;
using System.Text.Json.Nodes;
using static SwarmNet.Perf.ControlPlane.Sweep.Series;

namespace SwarmNet.Perf.ControlPlane.Sweep;

/// <summary>Services, their tasks and stacks.</summary>
internal static class ServiceRows
{
    private static readonly int Tasks = Smoke.Or(20, 1);
    private static readonly int Lines = Smoke.Or(200_000, 10);
    private static readonly int Services = Smoke.Or(1000, 3);

    /// <summary>Another service keeps the overlay on every node.</summary>
    public static async Task OneTaskAsync(Series series)
    {
        var (engine, service, runs) = (series.Engine, "", Smoke.Or(9, 1));
        var network = await engine.CreateNetworkAsync("perf");
        var keeper = await StartAsync(engine, "keeper", 3, network);
        await series.TimeAsync(
            "service create: a task on an overlay", runs, async () => service = await StartAsync(engine, "perf", 1, network),
            () => Task.Delay(Smoke.Or(300, 0)), () => RemoveAsync(engine, service));

        service = await StartAsync(engine, "perf", 1, network);
        await series.TimeAsync("service update: a task is replaced", Smoke.Or(5, 1), ReplaceAsync, () => Task.Delay(Smoke.Or(300, 0)));
        await series.TimeAsync("service inspect: one", Many, "GET services/perf");
        await RemoveAsync(engine, service);
        await RemoveAsync(engine, keeper);
        await engine.RemoveNetworkAsync(network);

        async Task ReplaceAsync()
        {
            var old = (await engine.TasksAsync(service)).Select(task => (string?)task["ID"]).ToHashSet();
            await engine.UpdateAsync(service, spec => spec["TaskTemplate"]!["ForceUpdate"] = Environment.TickCount64);
            await Engine.UntilAsync(
                async () => (await engine.TasksAsync(service)).Exists(task => !old.Contains((string?)task["ID"]) && IsRunning(task)),
                "a successor");
        }
    }

    public static async Task ManyTasksAsync(Series series)
    {
        var (engine, service) = (series.Engine, "");
        var before = engine.MemoryKiB(managerOnly: false);
        await series.TimeAsync(
            $"service create: {Tasks} tasks without a network", 1, async () => service = await StartAsync(engine, "perf", Tasks, null));
        await series.RunAsync("sleep 1");
        var grown = engine.MemoryKiB(managerOnly: false) - before;
        series.Figures.Add(new("service create: memory for each task", grown / 1024.0 / Tasks, "MiB"));
        await series.TimeAsync($"service rm: {Tasks} tasks without a network", 1, () => RemoveAsync(engine, service));

        var network = await engine.CreateNetworkAsync("perf");
        await series.TimeAsync(
            $"service create: {Tasks} tasks on an overlay", Few, async () => service = await StartAsync(engine, "perf", Tasks, network),
            after: () => RemoveAsync(engine, service));
        service = await StartAsync(engine, "perf", Tasks, network);
        await series.TimeAsync($"service scale: from {Tasks} to {2 * Tasks} on an overlay", 1, async () =>
        {
            await engine.ScaleAsync(service, 2 * Tasks);
            await Engine.UntilAsync(async () => await engine.RunningAsync(service) == 2 * Tasks, "all running");
        });
        await series.TimeAsync($"service ps: {2 * Tasks} tasks", Many, $"{series.Cli} service ps perf");
        await series.TimeAsync("node ps: a manager's tasks", Many, $"{series.Cli} node ps");
        await series.TimeAsync($"service rm: {2 * Tasks} tasks on an overlay", 1, () => RemoveAsync(engine, service));
        await engine.RemoveNetworkAsync(network);
    }

    public static async Task OutputAsync(Series series)
    {
        var (cli, engine) = (series.Cli, series.Engine);
        var program = $"seq -w {Lines} | sed \"s/$/ {new string('x', 60)}/\"; echo last; exec sleep 1000";
        await series.RunAsync($"{cli} service create -d --name perf --no-resolve-image --stop-signal KILL --constraint node.role==worker "
            + $"--log-driver json-file --log-opt max-size=100m busybox sh -c '{program}' 2>&1\n"
            + $"until {cli} service logs --tail 1 perf 2>&1 | grep -q last; do sleep 0.2; done");
        await series.TimeAsync($"service logs: {Lines:N0} lines", Few, $"[ $({cli} service logs perf | wc -l) = {Lines + 1} ]");
        await series.TimeAsync("service logs: the last 100 lines", Many, "GET services/perf/logs?stdout=1&tail=100");
        await RemoveAsync(engine, (string)(await engine.ServicesAsync())[0]!["ID"]!);
    }

    /// <summary>Without tasks, whose starts have rows of their own.</summary>
    public static async Task StacksAsync(Series series)
    {
        var (cli, file) = (series.Cli, $"{TransferRows.Folder}/stack.yaml");
        var (deploy, remove) = ($"{cli} stack deploy -d --resolve-image never -c {file} perf", $"{cli} stack rm perf");
        await File.WriteAllTextAsync(file, "services:\n" + Repeat(20, n => $"  s{n}: {{image: busybox, deploy: {{replicas: 0}}}}"));
        await series.TimeAsync("stack config: 20 services", Many, $"{cli} stack config -c {file}");
        await series.TimeAsync("stack deploy: 20 new services", Few, deploy, after: remove);
        await series.TimeAsync("stack rm: 20 services", Few, remove, deploy);
        await series.RunAsync(deploy);
        await series.TimeAsync("stack deploy: 20 unchanged services", Few, deploy);
        await series.TimeAsync("stack ls: one", Many, $"{cli} stack ls");
        await series.TimeAsync("stack services: 20", Many, $"{cli} stack services perf");
        await series.TimeAsync("service rollback: without tasks", Many, $"{cli} service rollback -d perf_s1", Label());
        await series.RunAsync(remove);

        string Label() => $"{cli} service update -d --no-resolve-image --label-add at=$$ perf_s1";
    }

    public static async Task ManyServicesAsync(Series series)
    {
        var (engine, made) = (series.Engine, 0);
        await series.TimeAsync("service create: an empty one", Services, () => engine.CreateServiceAsync($"empty{++made}", 0, null));
        await series.TimeAsync($"service ls: {Services:N0}", Many, "GET services?status=1");
        await series.TimeAsync("service rm: an empty one", Services, () => engine.RemoveServiceAsync($"empty{made--}"));
    }

    /// <summary>Last, because it ends a host.</summary>
    public static async Task WorkerDiesAsync(Series series)
    {
        var (engine, replicas) = (series.Engine, Smoke.Or(6, 3));
        var service = await StartAsync(engine, "survivor", replicas, null);
        var clock = Stopwatch.StartNew();
        await series.RunAsync(engine.Target.KillLastHost);
        string? dead = null;
        await Engine.UntilAsync(async () => (dead = await FindDeadAsync()) is not null, "node down");
        series.Figures.Add(new("a dead worker is declared Down", clock.Elapsed.TotalSeconds, "s"));
        await Engine.UntilAsync(
            async () => (await engine.TasksAsync(service)).Count(task => IsRunning(task) && (string?)task["NodeID"] != dead) == replicas,
            "tasks elsewhere");
        series.Figures.Add(new("its tasks run elsewhere", clock.Elapsed.TotalSeconds, "s"));

        async Task<string?> FindDeadAsync() =>
            (string?)(await engine.NodesAsync()).FirstOrDefault(node => (string)node!["Status"]!["State"]! == "down")?["ID"];
    }

    private static bool IsRunning(JsonNode task) =>
        (string)task["Status"]!["State"]! == "running" && (string)task["DesiredState"]! == "running";

    private static async Task<string> StartAsync(Engine engine, string name, int replicas, string? network)
    {
        var service = await engine.CreateServiceAsync(name, replicas, network);
        await Engine.UntilAsync(async () => await engine.RunningAsync(service) == replicas, "all running");
        return service;
    }

    private static async Task RemoveAsync(Engine engine, string service)
    {
        await engine.RemoveServiceAsync(service);
        await Engine.UntilAsync(async () => (await engine.TasksAsync(service)).Count == 0, "all removed");
    }
}
