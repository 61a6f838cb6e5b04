namespace SwarmNet.Features.Volumes.Patches;

/// <summary>The bytes of a file from <paramref name="Start"/> up to, but not including, <paramref name="End"/>.</summary>
internal readonly record struct ByteRange(long Start, long End)
{
    /// <summary>Stands for a file that has nothing in common with what had its path before.</summary>
    public static ByteRange Whole => new(0, long.MaxValue);

    /// <summary>Sorts ranges, and joins those that touch.</summary>
    public static List<ByteRange> Merge(IEnumerable<ByteRange> ranges)
    {
        List<ByteRange> merged = [];
        foreach (var range in ranges.Where(range => range.Start < range.End).OrderBy(range => range.Start))
        {
            if (merged.Count > 0 && range.Start <= merged[^1].End)
            {
                merged[^1] = new(merged[^1].Start, Math.Max(merged[^1].End, range.End));
            }
            else
            {
                merged.Add(range);
            }
        }

        return merged;
    }

    /// <summary>Cuts the range into pieces of at most that size.</summary>
    public IEnumerable<ByteRange> Split(long bytes)
    {
        for (var at = Start; at < End; at += bytes)
        {
            yield return new(at, Math.Min(at + bytes, End));
        }
    }
}

/// <summary>
/// The paths at which two states of a tree may differ, with the ranges in which their contents may. If it has one name of a file with
/// hard links, it has them all. Pure.
/// </summary>
internal sealed class ChangeSet
{
    private readonly Dictionary<string, List<ByteRange>> _paths = new(StringComparer.Ordinal);

    /// <summary>Parents come before their children.</summary>
    public IEnumerable<(string Path, List<ByteRange> Ranges)> Paths =>
        _paths.OrderBy(one => one.Key, StringComparer.Ordinal).Select(one => (one.Key, one.Value));

    public void Add(string path, IEnumerable<ByteRange> ranges) =>
        _paths[path] = ByteRange.Merge(ranges.Concat(_paths.GetValueOrDefault(path) ?? []));

    public void Add(ChangeSet other)
    {
        foreach (var (path, ranges) in other._paths)
        {
            Add(path, ranges);
        }
    }
}
