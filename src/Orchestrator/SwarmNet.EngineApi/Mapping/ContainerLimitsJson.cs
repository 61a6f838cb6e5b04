using System.Globalization;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>A container's limits, at its creation and in an update. The checks and their texts are Docker's.</summary>
internal static class ContainerLimitsJson
{
    private const long MinMemory = 6 << 20;

    private static readonly string[] s_unsupportedLists =
    [
        "BlkioDeviceReadBps", "BlkioDeviceReadIOps", "BlkioDeviceWriteBps", "BlkioDeviceWriteIOps", "BlkioWeightDevice", "StorageOpt",
    ];

    private static readonly string[] s_unsupportedNumbers =
        ["BlkioWeight", "CpuRealtimePeriod", "CpuRealtimeRuntime", "KernelMemoryTCP", "IOMaximumIOps", "IOMaximumBandwidth"];

    /// <summary>Applies the limits of a request to a configuration. What is 0 in the request stays as it is.</summary>
    public static ContainerConfig Read(GoObject body, ContainerConfig config)
    {
        foreach (var name in s_unsupportedLists.Where(body.HasItems).Concat(s_unsupportedNumbers.Where(name => body.Int64(name) != 0)))
        {
            throw new ConversionException($"{name} is not supported by this engine");
        }

        var (old, host) = (config.Resources, config.Host);
        var (memory, reservation) = (Number("Memory", old.Limits?.MemoryBytes), Number("MemoryReservation", old.Reservations?.MemoryBytes));
        var (swap, cpus) = (Number("MemorySwap", old.SwapBytes is null ? 0 : SwapOf(old)), Number("NanoCpus", old.Limits?.NanoCpus));
        var (quota, period) = (Number("CpuQuota", host.CpuQuota), Number("CpuPeriod", host.CpuPeriod));
        var swappiness = body.OptionalInt64("MemorySwappiness") is not (null or -1) and var asked ? asked : old.MemorySwappiness;
        var shares = Number("CpuShares", host.CpuShares);
        var problem = memory is not 0 and < MinMemory ? "Minimum memory limit allowed is 6MB"
            : swap > 0 && memory == 0 ? "You should always set the Memory limit when using Memoryswap limit, see usage"
            : swap > 0 && swap < memory && body.Int64("MemorySwap") == 0
                ? "Memory limit should be smaller than already set memoryswap limit, update the memoryswap at the same time"
            : swap > 0 && swap < memory ? "Minimum memoryswap limit should be larger than memory limit, see usage"
            : swappiness is < 0 or > 100 ? $"Invalid value: {swappiness}, valid memory swappiness range is 0-100"
            : reservation is not 0 and < MinMemory ? "Minimum memory reservation allowed is 6MB"
            : memory > 0 && memory < reservation ? "Minimum memory limit can not be less than memory reservation limit, see usage"
            : old.Limits?.NanoCpus > 0 && (quota > 0 || period > 0)
                ? $"Conflicting options: CPU {(period > 0 ? "Period" : "Quota")} cannot be updated as NanoCPUs has already been set"
            : cpus > 0 && (host.CpuQuota > 0 || host.CpuPeriod > 0)
                ? "Conflicting options: Nano CPUs cannot be updated as "
                    + $"CPU {(host.CpuPeriod > 0 ? "Period" : "Quota")} has already been set"
            : cpus > 0 && period > 0 ? "Conflicting options: Nano CPUs and CPU Period cannot both be set"
            : cpus > 0 && quota > 0 ? "Conflicting options: Nano CPUs and CPU Quota cannot both be set"
            : cpus is < 0 or > 8192_000_000_000 ? "range of CPUs is from 0.01 to 8192.00"
            : period is not 0 and (< 1000 or > 1_000_000)
                ? "CPU cfs period can not be less than 1ms (i.e. 1000) or larger than 1s (i.e. 1000000)"
            : quota is > 0 and < 1000 ? "CPU cfs quota can not be less than 1ms (i.e. 1000)"
            : shares < 0 ? "shares: invalid argument"
            : null;
        return problem is not null ? throw new ConversionException(problem) : config with
        {
            Resources = new ResourceRequirements
            {
                Limits = new Resources { MemoryBytes = memory, NanoCpus = cpus },
                Reservations = new Resources { MemoryBytes = reservation },
                SwapBytes = swap switch { 0 => null, < 0 => -1, _ => swap - memory },
                MemorySwappiness = swappiness,
            },
            Host = host with
            {
                CpuShares = shares,
                CpuQuota = quota,
                CpuPeriod = period,
                CpusetCpus = Set(body.String("CpusetCpus"), "cpus", "cpu", "CPUs") ?? host.CpusetCpus,
                CpusetMems = Set(body.String("CpusetMems"), "mems", "node", "memory nodes") ?? host.CpusetMems,
            },
        };

        long Number(string name, long? current) => body.Int64(name) is not 0 and var number ? number : current ?? 0;
    }

    /// <summary>Docker's <c>MemorySwap</c>: memory and swap together, by default twice the memory.</summary>
    public static long SwapOf(ResourceRequirements resources) => (resources.Limits?.MemoryBytes ?? 0, resources.SwapBytes) switch
    {
        (_, < 0) => -1,
        var (memory, swap) => memory + (swap ?? memory),
    };

    /// <summary>Checks a list such as <c>0-2,4</c> against what is online; null for an empty one.</summary>
    private static string? Set(string text, string field, string device, string noun)
    {
        if (text.Length == 0)
        {
            return null;
        }

        var file = $"/sys/devices/system/{device}/online";
        var online = File.Exists(file) ? File.ReadAllText(file).Trim() : "0";
        var asked = Numbers(text) ?? throw new ConversionException($"Invalid value {text} for cpuset {field}");
        return Numbers(online)?.IsSupersetOf(asked) != false ? text
            : throw new ConversionException($"Requested {noun} are not available - requested {text}, available: {online}");
    }

    private static HashSet<int>? Numbers(string list)
    {
        HashSet<int> numbers = [];
        foreach (var ends in list.Split(',').Select(range => range.Split('-', 2)))
        {
            if (!ushort.TryParse(ends[0], NumberStyles.None, CultureInfo.InvariantCulture, out var first)
                || !ushort.TryParse(ends[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var last) || last < first || last > 8192)
            {
                return null;
            }

            numbers.UnionWith(Enumerable.Range(first, last - first + 1));
        }

        return numbers;
    }
}
