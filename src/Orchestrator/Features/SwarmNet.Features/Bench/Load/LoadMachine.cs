using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace SwarmNet.Features.Bench.Load;

/// <summary>The machine under this process. Containers and lab hosts see the whole machine.</summary>
internal static class LoadMachine
{
    // USER_HZ is 100 on all supported architectures.
    private const long TicksPerJiffy = TimeSpan.TicksPerSecond / 100;

    /// <summary>Equal for all processes of one running kernel.</summary>
    public static long Id => BitConverter.ToInt64(SHA256.HashData(Encoding.ASCII.GetBytes(Read("random/boot_id"))));

    public static string Kernel => Read("osrelease");

    /// <summary>The busy time of all processors. A process's own time would miss the packets that the kernel handles elsewhere.</summary>
    public static TimeSpan Busy => BusyOf(File.ReadLines("/proc/stat").First());

    /// <summary>User, nice, system, irq and softirq time from the first line of <c>/proc/stat</c>.</summary>
    public static TimeSpan BusyOf(string line)
    {
        var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return TimeSpan.FromTicks((Field(1) + Field(2) + Field(3) + Field(6) + Field(7)) * TicksPerJiffy);

        long Field(int index) => long.Parse(fields[index], CultureInfo.InvariantCulture);
    }

    private static string Read(string name) => File.ReadAllText("/proc/sys/kernel/" + name).Trim();
}
