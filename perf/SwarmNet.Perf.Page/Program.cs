using System.Diagnostics;
using Microsoft.Playwright;
using SwarmNet.Perf;
using SwarmNet.Perf.Page;
using SwarmNet.Protocol;

if (args is not [var binary])
{
    Console.Error.WriteLine("usage: PATH-OF-SWARM");
    return 2;
}

await using var swarm = new SimulatedSwarm();
await swarm.StartApiAsync();
using var ui = new UiProcess(binary, swarm.Socket);
await using var chromium = await Chromium.StartAsync();

IPage? page = null;
var loads = new List<double>();
for (var i = 0; i < Smoke.Or(5, 1); i++)
{
    await (page?.CloseAsync() ?? Task.CompletedTask);
    page = await chromium.OpenAsync(await ui.NextLinkAsync());

    // From the start of the navigation until the frame with all tasks has been drawn.
    loads.Add(await page.EvaluateAsync<double>(
        """
        async tasks => {
            do await new Promise(requestAnimationFrame); while (document.querySelectorAll('#nodes .task').length < tasks && performance.now() < 60000);
            await new Promise(requestAnimationFrame);
            return performance.now();
        }
        """,
        SimulatedSwarm.Tasks));
}

Console.WriteLine(Row.Heading("SwarmNet", ""));
Console.WriteLine(new Row("from the link to 100 nodes and 5,000 tasks shown, median of 5", loads.Order().ElementAt(loads.Count / 2), null, "ms", 1000, true));
await RestartTasksAsync(Smoke.Or(5, 0));
var (server, browser, watch) = (ServerTime(), await chromium.ProcessorSecondsAsync(), Stopwatch.StartNew());
await RestartTasksAsync(Smoke.Or(20, 1));
Share("manager's store and API, and `swarm ui`", (ServerTime() - server).TotalSeconds);
Share("all of Chromium, without a GPU", (await chromium.ProcessorSecondsAsync()).Sum(process => process.Value - browser.GetValueOrDefault(process.Key)));

// A page that had stopped following would be cheap too.
await swarm.ReportAsync(0, TaskState.Failed, "the end");
await Assertions.Expect(page!.Locator("#nodes .task.bad")).ToHaveCountAsync(1);
return 0;

TimeSpan ServerTime() => Environment.CpuUsage.TotalTime + ui.ProcessorTime;

void Share(string who, double seconds) => Console.WriteLine(new Row($"watched, 10 changes of tasks a second: {who}", 100 * seconds / watch.Elapsed.TotalSeconds, null, "% of a core", 5, true));

// Tasks all over the map start again, each for a second.
async Task RestartTasksAsync(int seconds)
{
    const int PerSecond = 5, Stride = 337;
    using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / PerSecond));
    for (var i = 0; i < seconds * PerSecond && await timer.WaitForNextTickAsync(); i++)
    {
        await swarm.ReportAsync((i + PerSecond) * Stride % SimulatedSwarm.Tasks, TaskState.Starting);
        await swarm.ReportAsync(i * Stride % SimulatedSwarm.Tasks, TaskState.Running);
    }
}
