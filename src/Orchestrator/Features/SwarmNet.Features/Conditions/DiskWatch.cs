namespace SwarmNet.Features.Conditions;

/// <summary>Notices when the disk of the node's state is full, and when it has room again.</summary>
/// <param name="folder">The state folder.</param>
/// <param name="isFailing">Whether writes fail, which a quota or a read-only file system can cause on a disk with room.</param>
/// <param name="changed">Gets the problem, or an empty text at its end.</param>
internal sealed class DiskWatch(string folder, Func<bool> isFailing, Action<string> changed)
{
    private const long LeastFreeBytes = 16 << 20;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(3);

    private bool _isFull;

    /// <summary>A disk that is full needs twice the room to recover, so the condition does not flap.</summary>
    public static bool IsFull(long freeBytes, long totalBytes, bool wasFull) =>
        freeBytes < Math.Min(LeastFreeBytes, totalBytes / 20) * (wasFull ? 2 : 1);

    /// <summary>Looks now, and then until the result is disposed.</summary>
    public ITimer Start(TimeProvider time)
    {
        Look();
        return time.CreateTimer(_ => Look(), null, Polling.Delay(s_period, time), s_period);
    }

    private void Look()
    {
        bool isFull;
        try
        {
            var disk = new DriveInfo(folder);
            isFull = isFailing() || IsFull(disk.TotalFreeSpace, disk.TotalSize, _isFull);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            isFull = true;
        }

        if (Interlocked.Exchange(ref _isFull, isFull) != isFull)
        {
            changed(isFull ? $"the disk of {folder} is full or cannot be written; make room there, such as with `swarm image prune`" : "");
        }
    }
}
