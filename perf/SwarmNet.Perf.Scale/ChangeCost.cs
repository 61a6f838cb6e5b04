using System.Diagnostics;
using System.Globalization;

namespace SwarmNet.Perf.Scale;

/// <summary>What a real daemon pays when a simulated peer's task starts, is drained or is removed. Each is one change.</summary>
internal sealed class ChangeCost(SimulatedPeers peers, int pid)
{
    // Long enough for all that follows a change, apart from gossip's last repetitions.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Milliseconds and bytes for a change of a service without a port, the same with one, and the daemon's milliseconds per idle second.
    /// </summary>
    public async Task<string> MeasureAsync(int endpoints, int cycles, TimeSpan idle)
    {
        await Task.Delay(TimeSpan.FromSeconds(3));
        for (var task = 0; task < endpoints; task++)
        {
            peers.Start(task / SimulatedPeers.Replicas, task);
        }

        await UntilAllArePeersAsync(endpoints);
        await Task.Delay(s_pause * 2 * cycles);
        var (plainMs, plainBytes) = await MeasureAsync(service: 1, endpoints, cycles);
        var (publishedMs, publishedBytes) = await MeasureAsync(service: 0, endpoints + cycles, cycles);

        var before = ManagerApi.ProcessorSeconds(pid);
        await Task.Delay(idle);
        var idleMs = 1000 * (ManagerApi.ProcessorSeconds(pid) - before) / idle.TotalSeconds;
        return string.Create(CultureInfo.InvariantCulture, $"{plainMs:F2} {plainBytes} {publishedMs:F2} {publishedBytes} {idleMs:F2}");
    }

    /// <summary>The median of the cycles leaves the periodic repair passes to the idle figure. Bytes are the mean.</summary>
    private async Task<(double Milliseconds, long Bytes)> MeasureAsync(int service, int firstTask, int cycles)
    {
        List<double> seconds = [];
        var written = BytesWritten();
        for (var task = firstTask; task < firstTask + cycles; task++)
        {
            var before = ManagerApi.ProcessorSeconds(pid);
            peers.Start(service, task);
            await Task.WhenAll(peers.ConfirmAsync(service, task), Task.Delay(s_pause));
            peers.Drain(service, task);
            await Task.WhenAll(peers.ConfirmAsync(service, task), Task.Delay(s_pause));
            peers.Remove(service, task);
            await Task.Delay(s_pause);
            seconds.Add(ManagerApi.ProcessorSeconds(pid) - before);
        }

        return (1000 * seconds.Order().ElementAt(cycles / 2) / 3, (BytesWritten() - written) / cycles / 3);
    }

    /// <summary>Asks the kernel, in the network's namespace on the measured host.</summary>
    private async Task UntilAllArePeersAsync(int endpoints)
    {
        var addresses = Enumerable.Range(0, endpoints).Select(task => $"{SimulatedPeers.AddressOf(task)}").ToHashSet();
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < TimeSpan.FromMinutes(5); await Task.Delay(TimeSpan.FromSeconds(2)))
        {
            const string List = "for pin in $(awk '$2 ~ /\\/net-/ { print $2 }' /proc/mounts); do nsenter --net=$pin ip -4 neighbour; done";
            using var ip = Process.Start(new ProcessStartInfo("nsenter", ["-t", $"{pid}", "-m", "-p", "sh", "-c", List])
            {
                RedirectStandardOutput = true,
            })!;
            if (addresses.IsSubsetOf((await ip.StandardOutput.ReadToEndAsync()).Split('\n').Select(line => line.Split(' ')[0])))
            {
                return;
            }
        }

        throw new TimeoutException($"The worker does not have all {endpoints} peers.");
    }

    private long BytesWritten() => long.Parse(
        File.ReadLines($"/proc/{pid}/io").First(line => line.StartsWith("wchar", StringComparison.Ordinal)).Split(' ')[1],
        CultureInfo.InvariantCulture);
}
