using System.Diagnostics;
using System.Globalization;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>A wrk that goes on until it is disposed, and whose rate can be read over moments.</summary>
internal sealed class SteadyLoad(TrafficPath path, bool keepAlive) : IDisposable
{
    private readonly Process _wrk = Lab.Start(path.NsPath, $"taskset {Processor:x} {Traffic.Wrk(path, keepAlive, 600)}");

    /// <summary>The mask of the one processor that it runs on. With the server on the same, no time goes into waking another, which varies much.</summary>
    public static nint Processor { get; } = 1 << (int)nint.TrailingZeroCount(Process.GetCurrentProcess().ProcessorAffinity);

    /// <summary>Requests per second from now on, for so long.</summary>
    public double Rate(TimeSpan time)
    {
        (long before, long start) = (Requests(), Stopwatch.GetTimestamp());
        Thread.Sleep(time);
        return (Requests() - before) / Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    public void Dispose()
    {
        _wrk.Kill();
        _wrk.WaitForExit();
        _wrk.Dispose();
    }

    // A request is one write(2).
    private long Requests() =>
        long.Parse(File.ReadLines($"/proc/{_wrk.Id}/io").First(static line => line.StartsWith("syscw:", StringComparison.Ordinal)).Split(' ')[1], CultureInfo.InvariantCulture);
}
