using System.Diagnostics;

namespace SwarmNet.Perf.ControlPlane;

internal readonly record struct Figure(string Title, double Value, string Unit)
{
    /// <summary>What the row compares with instead of the other engine, and the wanted ratio.</summary>
    public (string Name, double Value, double Goal)? Other { get; init; }

    /// <summary>Why the two engines do not do the same work; empty if they do.</summary>
    public string Note { get; init; } = "";
}

/// <summary>What is measured, in order. A goal is the wanted ratio ours / peer.</summary>
internal static class Measurements
{
    /// <summary>Each figure also without wireguard-go, which a kernel with WireGuard does not need.</summary>
    public static readonly (string Title, double Goal, bool LowerIsBetter, Func<Engine, Task<Figure[]>> Measure)[] IdleOverWireGuard =
    [
        ("processor time of idle hosts", 0.5, true, engine => IdleProcessorAsync(engine, [null, "wireguard-go"])),
        ("memory of an idle manager", 1, true, engine => IdleAsync(engine, [null, "wireguard-go"])),
    ];

    /// <summary>What an engine takes of a host, and of its user's patience.</summary>
    public static readonly (string Title, double Goal, bool LowerIsBetter, Func<Engine, Task<Figure[]>> Measure)[] Footprint =
    [
        ("processor time of idle hosts", 0.5, true, engine => IdleProcessorAsync(engine, [null])),
        ("memory of an idle manager", 1, true, engine => IdleAsync(engine, [null])),
        ("what is copied to a host", 1, true, SizeAsync),
        ("start of the command line", 1, true, CliAsync),
        ("memory under and after a soak", 1, true, SoakAsync),
    ];

    /// <summary>Over three rounds of the slowest upkeep, so that each host has its turn in the overlay check.</summary>
    private static async Task<Figure[]> IdleProcessorAsync(Engine engine, string?[] leftOut)
    {
        await Task.Delay(TimeSpan.FromSeconds(Smoke.Or(30, 0)));
        var (before, clock) = (Used(), Stopwatch.StartNew());
        await Task.Delay(TimeSpan.FromSeconds(Smoke.Or(90, 0.1)));
        return [.. Used().Zip(before, (now, then) => now with { Value = (now.Value - then.Value) / clock.Elapsed.TotalSeconds })];

        Figure[] Used() => [.. leftOut.SelectMany(program => new Figure[]
        {
            new(Without("idle manager, processor time", program), engine.ProcessorMilliseconds(0, program), "ms/s"),
            new(Without("idle worker, processor time", program), Workers(program), "ms/s"),
        })];

        double Workers(string? without) =>
            Enumerable.Range(1, engine.Target.DaemonPids.Length - 1).Average(host => engine.ProcessorMilliseconds(host, without));
    }

    private static Task<Figure[]> IdleAsync(Engine engine, string?[] leftOut) => Task.FromResult<Figure[]>([.. leftOut.Select(program =>
        new Figure(Without("idle manager's daemon(s), memory", program), engine.MemoryKiB(managerOnly: true, program) / 1024.0, "MiB"))]);

    private static string Without(string title, string? program) => program is null ? title : $"{title}, without {program}";

    private static Task<Figure[]> SizeAsync(Engine engine) =>
        Task.FromResult<Figure[]>([new Figure("files to install: engine and command line", engine.Target.Files.Sum(path => new FileInfo(path).Length) / 1024.0 / 1024, "MiB")]);

    /// <summary>Networks, services, scaling and removal, over and over; then the manager is left alone for a while.</summary>
    private static async Task<Figure[]> SoakAsync(Engine engine)
    {
        var rounds = Smoke.Or(10, 1);
        var (idle, most) = (engine.MemoryKiB(managerOnly: true) / 1024.0, 0L);
        for (var i = 0; i < rounds; i++)
        {
            var network = await engine.CreateNetworkAsync("soak");
            var service = await engine.CreateServiceAsync("soak", 6, network);
            await Engine.UntilAsync(async () => await engine.RunningAsync(service) == 6, "all running");
            await engine.ScaleAsync(service, 12);
            await Engine.UntilAsync(async () => await engine.RunningAsync(service) == 12, "all running after scale");
            await engine.RemoveServiceAsync(service);
            await Engine.UntilAsync(async () => (await engine.TasksAsync(service)).Count == 0, "all removed");
            await engine.RemoveNetworkAsync(network);
            most = Math.Max(most, engine.MemoryKiB(managerOnly: true));
        }

        await Task.Delay(TimeSpan.FromSeconds(Smoke.Or(60, 0)));
        var after = engine.MemoryKiB(managerOnly: true) / 1024.0;
        return
        [
            new Figure($"manager, {rounds * 12} tasks later: most memory", most / 1024.0, "MiB"),
            new Figure("manager, a minute after that", after, "MiB"),
            new Figure("the same, against its own idle memory", after, "MiB") { Other = ("ours, idle", idle, 1.25) },
        ];
    }

    private static async Task<Figure[]> CliAsync(Engine engine)
    {
        var (runs, series) = (Smoke.Or(11, 1), new Sweep.Series(engine));
        foreach (var command in new[] { "version", "service ls", "service create --help" })
        {
            await series.TimeAsync($"command line: {command} (median of {runs})", runs, $"{engine.Target.Cli} {command}");
        }

        return [.. series.Figures];
    }

    public static async Task ShellAsync(string command)
    {
        using var process = Process.Start(new ProcessStartInfo("sh", ["-c", command]) { RedirectStandardOutput = true })!;
        await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"exit code {process.ExitCode}: {command}");
        }
    }
}
