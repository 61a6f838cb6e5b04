using System.Globalization;

namespace SwarmNet.Engine.Containers;

/// <summary>What a running container uses at a moment: its control groups' counters (cgroups(7), both versions) and its interfaces'.</summary>
public sealed record ContainerStats
{
    private const long NanosecondsPerTick = 10_000_000; // USER_HZ is 100 on every architecture

    /// <summary>Processor time of all its processes so far, in nanoseconds.</summary>
    public long CpuNanoseconds { get; init; }

    /// <summary>The same for each processor; empty with cgroup version 2.</summary>
    public IReadOnlyList<long> NanosecondsPerCpu { get; init; } = [];

    /// <summary>Processor time of the whole machine so far, idle included, in nanoseconds.</summary>
    public long MachineNanoseconds { get; init; }

    /// <summary>Bytes of memory, files in the page cache included.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>Bytes of files in the page cache that nobody used lately: what is free as soon as somebody needs it.</summary>
    public long InactiveFileBytes { get; init; }

    /// <summary>Most bytes of memory that it may have; 0 for as much as there is.</summary>
    public long MemoryLimitBytes { get; init; }

    /// <summary>Processes and threads.</summary>
    public long Pids { get; init; }

    /// <summary>Bytes read from disks.</summary>
    public long ReadBytes { get; init; }

    /// <summary>Bytes written to disks.</summary>
    public long WrittenBytes { get; init; }

    /// <summary>Its interfaces but the loopback one: received and sent, each as bytes, packets, errors and dropped.</summary>
    public IReadOnlyDictionary<string, (long[] Received, long[] Sent)> Interfaces { get; init; } = new Dictionary<string, (long[], long[])>();

    internal static ContainerStats Read(string cgroup, int pid)
    {
        string[] folders = [.. Cgroups.Folders(cgroup)];
        var isVersion2 = Cgroups.IsVersion2;
        var (limit, disk) = (Number(isVersion2 ? "memory.max" : "memory.limit_in_bytes"), Lines(isVersion2 ? "io.stat" : "blkio.throttle.io_service_bytes_recursive"));
        return new ContainerStats
        {
            CpuNanoseconds = isVersion2 ? Field("cpu.stat", "usage_usec") * 1000 : Number("cpuacct.usage"),
            NanosecondsPerCpu =
                [.. Lines("cpuacct.usage_percpu").SelectMany(l => l.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Select(Parse)],
            MachineNanoseconds = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9].Sum(Parse) * NanosecondsPerTick,
            MemoryBytes = Number(isVersion2 ? "memory.current" : "memory.usage_in_bytes"),
            InactiveFileBytes = Field("memory.stat", isVersion2 ? "inactive_file" : "total_inactive_file"),
            MemoryLimitBytes = limit < 1L << 60 ? limit : 0,
            Pids = Number("pids.current"),
            ReadBytes = isVersion2 ? Sum("rbytes=") : disk.Where(line => line.Contains(" Read ")).Sum(line => Parse(line.Split(' ')[^1])),
            WrittenBytes = isVersion2 ? Sum("wbytes=") : disk.Where(line => line.Contains(" Write ")).Sum(line => Parse(line.Split(' ')[^1])),
            Interfaces = ReadInterfaces(pid),
        };

        string[] Lines(string file) => folders.Select(folder => Path.Combine(folder, file)).FirstOrDefault(File.Exists) is { } path ? File.ReadAllLines(path) : [];
        long Number(string file) => Lines(file) is [var text, ..] ? Parse(text) : 0;
        long Field(string file, string name) => Lines(file).Select(line => line.Split(' ')).Where(words => words[0] == name).Select(words => Parse(words[1])).FirstOrDefault();
        long Sum(string name) => disk.SelectMany(line => line.Split(' ')).Where(word => word.StartsWith(name, StringComparison.Ordinal)).Sum(word => Parse(word[name.Length..]));
    }

    private static long Parse(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    // proc(5), /proc/net/dev: eight numbers received, eight sent.
    private static Dictionary<string, (long[] Received, long[] Sent)> ReadInterfaces(int pid) => File.ReadLines($"/proc/{pid}/net/dev").Skip(2)
        .Select(line => line.Split(':', 2)).Where(parts => parts[0].Trim() != "lo")
        .ToDictionary(parts => parts[0].Trim(), parts => parts[1].Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Parse).ToArray() is var numbers ? (numbers[..4], numbers[8..12]) : default);
}
