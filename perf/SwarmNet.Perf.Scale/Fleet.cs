using System.Diagnostics;
using System.Globalization;

namespace SwarmNet.Perf.Scale;

/// <summary>The processes that hold the hollow workers. Progress is read here, so that waiting costs the managers nothing.</summary>
internal sealed class Fleet(string folder) : IDisposable
{
    private const int WorkersPerProcess = 1000;

    private readonly List<Process> _processes = [];

    public async Task JoinAsync(int nodes, string manager, string token)
    {
        for (var left = nodes; left > 0; left -= WorkersPerProcess)
        {
            var own = Path.Combine(folder, $"w{_processes.Count}");
            string[] arguments = [typeof(Fleet).Assembly.Location, "workers", own, manager, token];
            _processes.Add(Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!);
            await AskAsync(_processes[^1], $"join {Math.Min(left, WorkersPerProcess)}");
        }
    }

    /// <summary>So many workers close their connections without a word, and stay away.</summary>
    public Task VanishAsync(int nodes) => Task.WhenAll(_processes.Select((process, index) =>
        AskAsync(process, $"vanish {Math.Max(0, nodes - (index * WorkersPerProcess))}")));

    public async Task<WorkerCounts> CountAsync() =>
        WorkerCounts.Sum(await Task.WhenAll(_processes.Select(process => AskAsync(process, "count"))));

    /// <summary>The longest that work has waited in one of the processes since the last call, in seconds.</summary>
    public async Task<double> TakeLagAsync() => (await Task.WhenAll(_processes.Select(process => AskAsync(process, "lag"))))
        .Max(milliseconds => long.Parse(milliseconds, CultureInfo.InvariantCulture)) / 1000.0;

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
    }

    private static async Task<string> AskAsync(Process process, string command)
    {
        await process.StandardInput.WriteLineAsync(command);
        return await process.StandardOutput.ReadLineAsync() ?? throw new IOException($"a process of workers has ended at \"{command}\"");
    }
}
