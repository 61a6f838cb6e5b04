using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Room;

/// <summary>Counts a node's snapshots and spare trees, and deletes them before a task runs out of room. Both can be made again.</summary>
internal sealed partial class HiddenCopies(VolumeStore store, TimeProvider time) : INodePart
{
    // The next look comes before a task that writes this fast has reached the reserve.
    private const double BytesPerSecond = 1 << 30;
    private const double MinPauseSeconds = 0.1;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(3);

    private readonly SpareTrees _spares = new(store);
    private ITimer? _timer;
    private bool _isFailing;

    /// <summary>The size of a volume's snapshot, or of a standby copy's spare. Where they share its blocks, they do not count.</summary>
    public static long BytesOf(VolumeStore store, string name)
    {
        var stamp = store.Stamps.Of(name);
        var isStandby = stamp?.State == VolumeStamp.Types.State.Standby;
        var tree = isStandby ? new SpareTrees(store).TreeOf(stamp!.Name) : Path.Combine(store.SnapshotFolder, name, "data");
        if (!Directory.Exists(tree) || FileSystems.HasExtentMaps(tree))
        {
            return 0;
        }

        try
        {
            return FileListing.Of(tree, isLive: true).Values.Where(file => file.IsRegular && (!isStandby || file.Links == 1))
                .DistinctBy(file => file.Id).Sum(file => file.Size);
        }
        catch (Exception e) when (e is CopyException or IOException)
        {
            // The next copy has taken or deleted the tree meanwhile.
            return 0;
        }
    }

    public Task StartAsync()
    {
        _timer = time.CreateTimer(_ => _timer?.Change(Look(), Timeout.InfiniteTimeSpan), null, s_period, Timeout.InfiniteTimeSpan);
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => _timer?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Returns the pause before the next look.</summary>
    public TimeSpan Look()
    {
        try
        {
            var seconds = _spares.HasAny || SnapshotNames().Count > 0 ? KeepReserve() / BytesPerSecond : double.MaxValue;
            _isFailing = false;
            if (seconds < s_period.TotalSeconds)
            {
                return TimeSpan.FromSeconds(Math.Max(seconds, MinPauseSeconds));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_isFailing)
            {
                LogFailed(store.Logger, e.Message);
            }

            _isFailing = true;
        }

        return Polling.Delay(s_period, time);
    }

    [LoggerMessage(LogLevel.Warning, "The disk is nearly full, so the snapshot of volume {Volume} was deleted. Copies need room for it.")]
    private static partial void LogRemoved(ILogger logger, string volume);

    [LoggerMessage(LogLevel.Warning, "The snapshots of volumes cannot be checked or deleted, and may fill the disk: {Error}")]
    private static partial void LogFailed(ILogger logger, string error);

    private List<string> SnapshotNames() =>
        Directory.Exists(store.SnapshotFolder) ? [.. new DirectoryInfo(store.SnapshotFolder).GetDirectories().Select(one => one.Name)] : [];

    /// <summary>Returns the free bytes beyond the reserve.</summary>
    private long KeepReserve()
    {
        if (VolumeRoom.FreeBytes(store) is >= 0 and var free)
        {
            return free;
        }

        _spares.RemoveAll();
        foreach (var name in SnapshotNames().TakeWhile(_ => VolumeRoom.FreeBytes(store) < 0))
        {
            // Stopped tasks wait for the snapshot of a sealed volume, which is about to leave anyway.
            if (store.Stamps.Of(name)?.State != VolumeStamp.Types.State.Sealed && VolumeSnapshots.TryRemove(store, name))
            {
                LogRemoved(store.Logger, name);
            }
        }

        return VolumeRoom.FreeBytes(store);
    }
}
