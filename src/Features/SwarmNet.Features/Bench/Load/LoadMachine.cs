using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace SwarmNet.Features.Bench.Load;

/// <summary>The machine under this process. Containers and lab hosts see the whole machine.</summary>
internal static class LoadMachine
{
    // USER_HZ is 100 on all supported architectures.
    private const long TicksPerJiffy = TimeSpan.TicksPerSecond / 100;

    public const double PauseSeconds = 0.2;

    /// <summary>Equal for all processes of one running kernel.</summary>
    public static long Id => BitConverter.ToInt64(SHA256.HashData(Encoding.ASCII.GetBytes(Read("random/boot_id"))));

    public static string Kernel => Read("osrelease");

    /// <summary>The busy time of all processors. A process's own time would miss the packets that the kernel handles elsewhere.</summary>
    public static TimeSpan Busy => BusyOf(Times);

    private static string Times => File.ReadLines("/proc/stat").First();

    /// <summary>Pauses, and returns the share of all processors that other work has taken meanwhile.</summary>
    public static async Task<double> MeasureOtherLoadAsync(CancellationToken cancellationToken)
    {
        var before = Times;
        await Task.Delay(TimeSpan.FromSeconds(PauseSeconds), cancellationToken);
        return LoadBetween(before, Times);
    }

    /// <summary>Time that a hypervisor has stolen is missing for a benchmark, so it counts as load here.</summary>
    public static double LoadBetween(string before, string after)
    {
        var taken = Sum(after, 1, 2, 3, 6, 7, 8) - Sum(before, 1, 2, 3, 6, 7, 8);
        var idle = Sum(after, 4, 5) - Sum(before, 4, 5);
        return taken > 0 ? (double)taken / (taken + Math.Max(0, idle)) : 0;
    }

    /// <summary>User, nice, system, irq and softirq time from the first line of <c>/proc/stat</c>.</summary>
    public static TimeSpan BusyOf(string line) => TimeSpan.FromTicks(Sum(line, 1, 2, 3, 6, 7) * TicksPerJiffy);

    private static long Sum(string line, params int[] columns)
    {
        var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return columns.Sum(column => long.Parse(fields[column], CultureInfo.InvariantCulture));
    }

    private static string Read(string name) => File.ReadAllText("/proc/sys/kernel/" + name).Trim();
}
