using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine;
using SwarmNet.Linux;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>Looks at a task's anonymous volumes until each has been written to. A written one costs nothing more.</summary>
internal sealed partial class VolumeWatch(List<AnonymousMount> mounts, TimeProvider time, ILogger logger) : IVolumeWatch
{
    // A volume that its image has filled with many files gets no more than this share of a processor.
    private const int PausePerLook = 100;
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(10);

    private readonly Lock _looking = new();
    private volatile List<AnonymousMount> _written = [];
    private int _told;

    public IReadOnlyList<SlotVolume> Written => _written.ConvertAll(mount => mount.Volume);

    private IEnumerable<AnonymousMount> Unwritten => mounts.Where(mount => !mount.IsOfSlot).Except(_written);

    private IEnumerable<AnonymousMount> WithData => mounts.Where(mount => mount.IsOfSlot).Concat(_written);

    public async Task NextWriteAsync(CancellationToken cancellationToken)
    {
        var pause = TimeSpan.Zero;
        while (_written.Count == _told)
        {
            await Task.Delay(Unwritten.Any() ? pause : Timeout.InfiniteTimeSpan, time, cancellationToken);
            var start = time.GetTimestamp();
            await Task.Run(Look, cancellationToken);
            var share = time.GetElapsedTime(start).Ticks * PausePerLook;
            pause = Polling.Delay(TimeSpan.FromTicks(Math.Clamp(share, s_shortestPause.Ticks, s_longestPause.Ticks)), time);
        }

        cancellationToken.ThrowIfCancellationRequested();
        _told = _written.Count;
    }

    public Task FinishAsync() => mounts.Count == 0 ? Task.CompletedTask : OwnThread.RunAsync(() =>
    {
        Look();
        foreach (var mount in WithData)
        {
            Try(mount, () =>
            {
                mount.UseImageFiles(files => files.Remember(logger));
                return true;
            });
        }
    });

    public async Task<bool> TryDetachAsync() => mounts.Count == 0 || await OwnThread.RunAsync(() =>
    {
        Look();
        return WithData.Select(mount => Try(mount, mount.TryDetach)).ToList().TrueForAll(isDetached => isDetached);
    });

    [LoggerMessage(LogLevel.Warning, "The records of anonymous volume {Volume} cannot be written. Its data stays: {Error}")]
    private static partial void LogNotRecorded(ILogger logger, string volume, string error);

    private void Look()
    {
        lock (_looking)
        {
            foreach (var mount in Unwritten.Where(mount => mount.IsWritten()).ToList())
            {
                Try(mount, mount.TryDetach);
                _written = [.. _written, mount];
            }
        }
    }

    /// <summary>A full disk must not keep the leader from hearing of the data, or a task from ending.</summary>
    private bool Try(AnonymousMount mount, Func<bool> write)
    {
        try
        {
            return write();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ContainerException)
        {
            LogNotRecorded(logger, mount.Volume.Name, e.Message);
            return false;
        }
    }
}
