using SwarmNet.Engine;

namespace SwarmNet.Features.Conditions;

/// <summary>Notices when the disk of the node's state is full, and when it has room again.</summary>
/// <param name="folder">The state folder.</param>
/// <param name="isFailing">Whether writes fail, which a quota or a read-only file system can cause on a disk with room.</param>
/// <param name="changed">Gets the problem, or an empty text at its end.</param>
internal sealed class DiskWatch(string folder, Func<bool> isFailing, Action<string> changed)
{
    private const long LeastFreeBytes = 16 << 20;
    private const long LeastFreeInodes = 1000;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_searchPeriod = TimeSpan.FromMinutes(5);

    private string _problem = "";

    // The search for what fills the disk: the latest one, when it began, and the result of the last one that has ended.
    private Task<string?>? _search;
    private long _searchedAt;
    private string? _found;

    /// <summary>Gets the size of the disk, and says what fills it and what helps, or returns null. It may be slow.</summary>
    public Func<long, string?> FindRemedy { get; init; } = _ => null;

    /// <summary>A disk that is full needs twice the room to recover, so the condition does not flap.</summary>
    /// <remarks>Reserved blocks are no room: ext4 keeps some even from root, and most servers do not run as root.</remarks>
    public static bool IsFull(DiskSpace disk, bool wasFull) =>
        disk.AvailableBytes < Math.Min(LeastFreeBytes, disk.TotalBytes / 20) * (wasFull ? 2 : 1);

    /// <summary>As <see cref="IsFull"/>, for inodes. A file system without a fixed number of them never lacks any.</summary>
    public static bool LacksInodes(long free, long total, bool wasFull) =>
        total > 0 && free < Math.Min(LeastFreeInodes, total / 20) * (wasFull ? 2 : 1);

    /// <summary>Looks now, and then until the result is disposed.</summary>
    public ITimer Start(TimeProvider time)
    {
        Look(time);
        return time.CreateTimer(_ => Look(time), null, Polling.Delay(s_period, time), s_period);
    }

    private void Look(TimeProvider time)
    {
        var (cause, lacksBytes) = FindCause(wasFull: _problem.Length > 0);
        var remedy = Search(lacksBytes, time) ?? "make room there, where `swarm system df` shows what the daemon keeps";
        var problem = cause is null ? "" : $"the disk of {folder} {cause}; {remedy}";
        if (Interlocked.Exchange(ref _problem, problem) != problem)
        {
            changed(problem);
        }
    }

    /// <summary>The condition does not wait for the search. Each new text costs the node a new session, so searches are rare.</summary>
    private string? Search(bool lacksBytes, TimeProvider time)
    {
        var search = _search;
        if (!lacksBytes)
        {
            (_search, _found) = (null, null);
            return null;
        }

        if (search is { IsCompleted: true })
        {
            _found = search.IsCompletedSuccessfully ? search.Result : null;
        }

        if (search is null || (search.IsCompleted && time.GetElapsedTime(_searchedAt) >= s_searchPeriod))
        {
            _searchedAt = time.GetTimestamp();
            _search = OwnThread.RunAsync(() => FindRemedy(DiskSpace.Of(folder).TotalBytes));
        }

        return _found;
    }

    private (string? Cause, bool LacksBytes) FindCause(bool wasFull)
    {
        const string Full = "is full or cannot be written";
        try
        {
            // Bytes come first, because XFS counts its free inodes by its free blocks.
            var disk = DiskSpace.Of(folder);
            if (IsFull(disk, wasFull))
            {
                return (Full, true);
            }

            return (LacksInodes(disk.FreeInodes, disk.TotalInodes, wasFull) ? "has run out of inodes" : isFailing() ? Full : null, false);
        }
        catch (IOException)
        {
            return (Full, false);
        }
    }
}
