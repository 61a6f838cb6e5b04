using System.Diagnostics;

namespace SwarmNet.Perf.ControlPlane.Sweep;

/// <summary>
/// The rows of one group on one engine. A script has a step in each line: a request such as <c>POST containers/a/start</c>, perhaps with a
/// JSON body after it, or a command for sh. A row's title begins with the command that it times, and a colon.
/// </summary>
internal sealed class Series(Engine engine)
{
    /// <summary>For what takes milliseconds.</summary>
    public static readonly int Many = Smoke.Or(15, 1);

    /// <summary>For what takes about a second, or needs a long preparation.</summary>
    public static readonly int Few = Smoke.Or(3, 1);

    public List<Figure> Figures { get; } = [];

    public Engine Engine => engine;

    /// <summary>The engine's own client with its connection, for sh.</summary>
    public string Cli => engine.Target.Cli;

    /// <summary>A script with the step once for each number from 1.</summary>
    public static string Repeat(int count, Func<int, string> step) => string.Join('\n', Enumerable.Range(1, count).Select(step));

    /// <summary>Adds the median time of a script. <paramref name="before"/> and <paramref name="after"/> run each time, untimed.</summary>
    public Task TimeAsync(string title, int runs, string script, string before = "", string after = "", string note = "") =>
        TimeAsync(title, runs, () => RunAsync(script), () => RunAsync(before), () => RunAsync(after), note);

    public async Task TimeAsync(
        string title, int runs, Func<Task> timed, Func<Task>? before = null, Func<Task>? after = null, string note = "")
    {
        List<double> times = [];
        while (times.Count < runs)
        {
            await (before?.Invoke() ?? Task.CompletedTask);
            var clock = Stopwatch.StartNew();
            await timed();
            times.Add(clock.Elapsed.TotalMilliseconds);
            await (after?.Invoke() ?? Task.CompletedTask);
        }

        Figures.Add(new(title, times.Order().ElementAt(runs / 2), "ms") { Note = note });
    }

    public async Task RunAsync(string script)
    {
        foreach (var step in script.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            await (step.Split(' ', 3) is [("GET" or "POST" or "DELETE") and var method, var path, .. var body]
                ? engine.CallAsync(HttpMethod.Parse(method), path, body.FirstOrDefault())
                : Measurements.ShellAsync(step));
        }
    }
}
