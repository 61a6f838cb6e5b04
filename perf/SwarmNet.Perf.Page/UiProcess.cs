using System.Diagnostics;

namespace SwarmNet.Perf.Page;

/// <summary>A running <c>swarm ui</c>.</summary>
public sealed class UiProcess(string binary, string socket, params string[] flags) : IDisposable
{
    private readonly Process _process = Process.Start(new ProcessStartInfo(binary, ["-H", "unix://" + socket, "ui", .. flags]) { RedirectStandardOutput = true, RedirectStandardError = true })!;

    public TimeSpan ProcessorTime => _process.TotalProcessorTime;

    /// <summary>The address at the end of the next line that it prints.</summary>
    public async Task<string> NextLinkAsync() => (await _process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(2)))?.Split(' ')[^1]
        ?? throw new InvalidOperationException($"swarm ui has ended: {await _process.StandardError.ReadToEndAsync()}");

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
