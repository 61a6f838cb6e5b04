using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>Looks at a task's anonymous volumes when the kernel tells of a change, until it knows what each of them holds.</summary>
internal sealed partial class VolumeWatch(List<AnonymousMount> mounts, TimeProvider time, ILogger logger) : IVolumeWatch
{
    // A task may write its settings first, and copy its program or create its database a moment later.
    private static readonly TimeSpan s_firstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_secondPause = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_laterPause = TimeSpan.FromMinutes(1);

    private readonly Lock _looking = new();
    private volatile List<SlotVolume> _written = [];
    private List<SlotVolume> _told = [];

    public IReadOnlyList<SlotVolume> Written => _written;

    private IEnumerable<AnonymousMount> Kept => mounts.Where(mount => mount.IsOfSlot || mount.IsNews);

    public async Task NextWriteAsync(CancellationToken cancellationToken)
    {
        if (_written.SequenceEqual(_told))
        {
            using var news = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            List<Task> watches = [.. mounts.Select(mount => WatchAsync(mount, news)), Task.Delay(Timeout.Infinite, news.Token)];
            await Task.WhenAll(watches).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(watches.Where(watch => watch.IsFaulted));
        }

        cancellationToken.ThrowIfCancellationRequested();
        _told = _written;
    }

    public Task FinishAsync() => mounts.Count == 0 ? Task.CompletedTask : OwnThread.RunAsync(() =>
    {
        LookForData();
        foreach (var mount in Kept.Where(mount => mount.Role.IsData))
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
        LookForData();
        return Kept.Select(mount => Try(mount, mount.TryDetach)).ToList().TrueForAll(isDetached => isDetached);
    });

    private static bool MayGetData(AnonymousMount mount) => mount.Role is MountRole.Unchanged or MountRole.Copies;

    private static bool MayTurnOutOtherwise(AnonymousMount mount) =>
        mount.Role is MountRole.Written or MountRole.Mixed && mount.Volume.Contents != VolumeContents.Database;

    [LoggerMessage(LogLevel.Warning, "The records of anonymous volume {Volume} cannot be written. Its data stays: {Error}")]
    private static partial void LogNotRecorded(ILogger logger, string volume, string error);

    [LoggerMessage(LogLevel.Warning, "Anonymous volume {Volume} counts as data, because it cannot be watched: {Error}")]
    private static partial void LogNotWatched(ILogger logger, string volume, string error);

    /// <summary>Cancels <paramref name="news"/> when the leader must hear of the volume.</summary>
    private async Task WatchAsync(AnonymousMount mount, CancellationTokenSource news)
    {
        try
        {
            if (MayGetData(mount))
            {
                await FolderWatch.LookUntilAsync(mount.Folder, () => Note(mount, mount.Look), time, news.Token);
            }
            else if (MayTurnOutOtherwise(mount))
            {
                await ExamineAsync(mount, news.Token);
            }
        }
        catch (IOException e) when (MayGetData(mount))
        {
            LogNotWatched(logger, mount.Volume.Name, e.Message);
            await OwnThread.RunAsync(() => Note(mount, () => mount.Take(new(VolumeContents.Data))));
        }
        catch (IOException)
        {
            // It counts as data already.
        }

        if (!_written.SequenceEqual(_told))
        {
            await news.CancelAsync();
        }
    }

    /// <summary>Data may be large, so only its top is watched, and it is looked at seldom.</summary>
    private async Task ExamineAsync(AnonymousMount mount, CancellationToken cancellationToken)
    {
        using var watch = new FolderWatch(mount.Folder, seesAll: false);
        for (var round = 0; ; round++)
        {
            await Task.Delay(round switch { 0 => s_firstPause, 1 => s_secondPause, _ => s_laterPause }, time, cancellationToken);
            await (round < 2 ? Task.CompletedTask : watch.NextChangeAsync(cancellationToken));
            if (await OwnThread.RunAsync(() => Note(mount, mount.Look)))
            {
                return;
            }
        }
    }

    private void LookForData() => mounts.FindAll(MayGetData).ForEach(mount => Note(mount, mount.Look));

    /// <summary>Whether a look has found something that the leader must hear of.</summary>
    private bool Note(AnonymousMount mount, Action look)
    {
        lock (_looking)
        {
            var before = mount.Volume;
            look();
            if (!mount.IsNews || ReferenceEquals(before, mount.Volume))
            {
                return false;
            }

            Try(mount, mount.TryDetach);
            _written = [.. mounts.Where(one => one.IsNews).Select(one => one.Volume)];
            return true;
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
