using static SwarmNet.Perf.ControlPlane.Sweep.Series;

namespace SwarmNet.Perf.ControlPlane.Sweep;

/// <summary>Single containers.</summary>
internal static class ContainerRows
{
    private const string Start = "POST containers/perf/start";
    private const string Remove = "DELETE containers/perf?force=1";

    private static readonly int Together = Smoke.Or(20, 2);
    private static readonly int LogLines = Smoke.Or(1_000_000, 100);

    /// <summary>The request that creates a container which sleeps, and which its stop signal ends at once.</summary>
    public static string Create(string name = "perf") =>
        $$"""POST containers/create?name={{name}} {"Image":"busybox","Cmd":["sleep","1000"],"StopSignal":"SIGKILL"}""";

    public static async Task LifeAsync(Series series)
    {
        var (cli, created, started) = (series.Cli, Create(), $"{Create()}\n{Start}");
        await series.TimeAsync("container create: one", Many, created, after: Remove);
        await series.TimeAsync("container start: one", Many, Start, created, Remove);
        await series.TimeAsync("container stop: one", Many, "POST containers/perf/stop", started, Remove);
        await series.TimeAsync("container kill: one", Many, "POST containers/perf/kill\nPOST containers/perf/wait", started, Remove);
        await series.TimeAsync("container restart: one", Many, "POST containers/perf/restart", started, Remove);
        await series.TimeAsync("container rm: a running one", Many, Remove, started);
        await series.TimeAsync("container run: `--rm true`", Many, $"{cli} run --rm busybox true");
        await series.TimeAsync(
            "container run: with a new volume", Many, $"{cli} run --rm -v perf:/bin busybox true", after: "DELETE volumes/perf");
    }

    public static async Task RunningAsync(Series series)
    {
        const string Pause = "POST containers/perf/pause", Unpause = "POST containers/perf/unpause";
        await series.RunAsync($"{Create()}\n{Start}");
        await series.TimeAsync("container inspect: one", Many, "GET containers/perf/json");
        await series.TimeAsync("container pause: one", Many, Pause, after: Unpause);
        await series.TimeAsync("container unpause: one", Many, Unpause, Pause);
        await series.TimeAsync("container update: a limit", Many, Shares(512), before: Shares(256));
        await series.TimeAsync(
            "container rename: one", Many, "POST containers/perf/rename?name=other", after: "POST containers/other/rename?name=perf");
        await series.TimeAsync("container top: one", Many, "GET containers/perf/top");
        await series.TimeAsync("container stats: one sample", Many, "GET containers/perf/stats?stream=0&one-shot=1");
        await series.TimeAsync("container exec: `true`", Many, $"{series.Cli} exec perf true");
        await series.RunAsync($"{series.Cli} exec perf sh -c 'mkdir /new && cd /new && seq {Smoke.Or(2000, 2)} | xargs touch' && sync");
        await series.TimeAsync("container diff: 2,000 files", Many, "GET containers/perf/changes");
        await series.TimeAsync("container export: 2,000 files", Few, "GET containers/perf/export");
        await series.TimeAsync(
            "container commit: 2,000 files", Few, "POST commit?container=perf&repo=committed", after: "DELETE images/committed");
        await series.RunAsync(Remove);

        static string Shares(int shares) => $$"""POST containers/perf/update {"CpuShares":{{shares}}}""";
    }

    public static async Task ManyAsync(Series series)
    {
        var (create, remove) = (Repeat(Together, n => Create($"perf{n}")), Repeat(Together, n => $"DELETE containers/perf{n}?force=1"));
        await series.TimeAsync($"container run: {Together} at once", Few, RunAllAsync, after: () => series.RunAsync(remove));
        await series.TimeAsync($"container prune: {Together}", Few, "POST containers/prune", create);

        var before = series.Engine.MemoryKiB(managerOnly: true);
        await RunAllAsync();
        await series.RunAsync("sleep 1");
        var grown = series.Engine.MemoryKiB(managerOnly: true) - before;
        series.Figures.Add(new("container run: memory for each", grown / 1024.0 / Together, "MiB"));
        await series.TimeAsync($"container ls: {Together}", Many, "GET containers/json");
        await series.TimeAsync($"container ls: {Together} with sizes", Many, "GET containers/json?size=1");
        await series.TimeAsync($"system df: {Together} containers", Many, "GET system/df");
        await series.TimeAsync("system info: a manager", Many, "GET info");
        await series.TimeAsync("version: the engine's", Many, "GET version");
        await series.RunAsync(remove);

        Task RunAllAsync() => Task.WhenAll(
            Enumerable.Range(1, Together).Select(n => series.RunAsync($"{Create($"perf{n}")}\nPOST containers/perf{n}/start")));
    }

    public static async Task LogsAsync(Series series)
    {
        var cli = series.Cli;
        var program = $"yes {new string('x', 99)} | head -n {LogLines}";
        await series.RunAsync($"{cli} create --name perf --log-opt max-size=100m --log-opt max-file=5 busybox sh -c '{program}'");
        await series.TimeAsync("container wait: until 100 MB of lines are logged", 1, $"{Start}\nPOST containers/perf/wait");
        await series.TimeAsync("container logs: 100 MB", Few, $"[ $({cli} logs perf | wc -l) = {LogLines} ]");
        await series.TimeAsync("container logs: the last 100 lines", Many, "GET containers/perf/logs?stdout=1&tail=100");
        await series.RunAsync(Remove);
    }
}
