using SwarmNet.Engine.Containers;

namespace SwarmNet.Features.Conditions;

/// <summary>Finds the container whose log fills a disk. As in Docker, <c>system df</c> counts no log, and no prune shortens one.</summary>
internal static class LargeLog
{
    private const long AlwaysLargeBytes = 1L << 30;

    /// <summary>The longest name of a container or a volume in a remedy.</summary>
    public const int MaxName = 64;

    /// <summary>What to do about the largest log; null unless that takes a tenth of the disk, or 1 GiB.</summary>
    public static string? RemedyFor(IEnumerable<ContainerRecord> containers, long diskBytes)
    {
        var (container, bytes) = containers.Select(one => (Container: one, Bytes: SizeOf(one.LogFolder)))
            .OrderByDescending(one => one.Bytes).FirstOrDefault();
        return bytes > Math.Min(diskBytes / 10, AlwaysLargeBytes) ? Remedy(container, Wording.Bytes(bytes)) : null;
    }

    public static string Remedy(ContainerRecord container, string size) =>
        $"the log of container {TaskStatusLimits.Cut(container.Name, MaxName)} takes {size}: lower its log option "
            + $"max-size, and remove it there (`swarm rm --force {container.Id[..12]}`)";

    private static long SizeOf(string folder)
    {
        try
        {
            return Directory.Exists(folder) ? new DirectoryInfo(folder).EnumerateFiles().Sum(file => file.Length) : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The container or one of its files was removed meanwhile.
            return 0;
        }
    }
}
