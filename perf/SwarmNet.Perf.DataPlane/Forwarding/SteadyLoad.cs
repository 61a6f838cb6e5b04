using System.Diagnostics;
using System.Globalization;
using static Tmds.Linux.LibC;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>A wrk or an iperf3 that goes on until it is disposed, and whose rate can be read over moments.</summary>
internal sealed class SteadyLoad : IDisposable
{
    private readonly Func<Process> _start;
    private readonly string _counter;
    private readonly double _scale;
    private Process _process;

    /// <param name="path">Where it runs.</param>
    /// <param name="command">What runs.</param>
    /// <param name="counter">The line of <c>/proc/PID/io</c> that counts its work.</param>
    /// <param name="scale">Of that count.</param>
    private SteadyLoad(TrafficPath path, string command, string counter, double scale)
    {
        (_start, _counter, _scale) = (() => Lab.Start(path.NsPath, $"taskset {Processor:x} {command}"), counter, scale);
        _process = _start();
    }

    /// <summary>The mask of the one processor that it runs on. With the server on the same, no time goes into waking another, which varies much.</summary>
    public static nint Processor { get; } = 1 << (int)nint.TrailingZeroCount(Process.GetCurrentProcess().ProcessorAffinity);

    /// <summary>Requests of eight clients; a request is one write(2).</summary>
    /// <remarks>wrk leaves out a header without a blank behind its colon, and says nothing.</remarks>
    public static SteadyLoad Requests(TrafficPath path, bool keepAlive) =>
        new(path, $"wrk -t 1 -c 8 -d 600s{(keepAlive ? "" : " -H \"Connection: close\"")} http://{path.Address}:{path.HttpPort}/", "syscw:", 1);

    /// <summary>Gigabits.</summary>
    public static SteadyLoad Bulk(TrafficPath path, int streams, int port) => new(path, $"iperf3 -c {path.Address} -p {port} -t 600 -i 0 -P {streams}", "wchar:", 8e-9);

    /// <summary>Per second from now on, for so long.</summary>
    public double Rate(TimeSpan time)
    {
        (long before, long start) = (Count(), Stopwatch.GetTimestamp());
        Thread.Sleep(time);
        return (Count() - before) * _scale / Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    /// <summary>Waits until it has done so much, and stops it until its first <see cref="Turn"/>.</summary>
    public SteadyLoad WarmUp(double amount)
    {
        for (long start = Stopwatch.GetTimestamp(); (TryCount() ?? 0) * _scale < amount; Thread.Sleep(20))
        {
            if (Stopwatch.GetElapsedTime(start).TotalSeconds > 60)
            {
                using (this)
                {
                    throw new InvalidOperationException($"{_process.StartInfo.Arguments} gets nowhere");
                }
            }

            // A server of iperf3 refuses until it has seen that the client before is gone.
            if (_process.HasExited)
            {
                _process.Dispose();
                _process = _start();
            }
        }

        _ = kill(_process.Id, SIGSTOP);
        return this;
    }

    /// <summary>Lets it run for a moment, of which the start does not count: the other's buffers drain then.</summary>
    public double Turn()
    {
        _ = kill(_process.Id, SIGCONT);
        Thread.Sleep(20);
        double rate = Rate(TimeSpan.FromMilliseconds(40));
        _ = kill(_process.Id, SIGSTOP);
        return rate;
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private long Count() => TryCount() ?? throw new InvalidOperationException($"{_process.StartInfo.Arguments} has ended: {_process.StandardError.ReadToEnd()}");

    /// <summary>Null when it has ended.</summary>
    private long? TryCount()
    {
        try
        {
            return long.Parse(File.ReadLines($"/proc/{_process.Id}/io").First(line => line.StartsWith(_counter, StringComparison.Ordinal)).Split(' ')[1], CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
