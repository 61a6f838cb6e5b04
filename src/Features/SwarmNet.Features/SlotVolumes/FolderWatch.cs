using System.Threading.Channels;
using SwarmNet.Linux;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>Has the kernel tell of changes in a volume, so that an idle one costs nothing.</summary>
internal sealed class FolderWatch : IDisposable
{
    // A program that copies files is given this long to finish, in steps.
    private const int MaxQuietSteps = 10;
    private static readonly TimeSpan s_quietStep = TimeSpan.FromMilliseconds(100);

    // A volume that changes all the time without getting data takes no more than this share of a processor.
    private const int PausePerLook = 20;
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(10);

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly FileSystemWatcher _watcher;

    /// <param name="folder">The volume's data.</param>
    /// <param name="seesAll">Whether it sees every change, and not only the names that come and go at the top.</param>
    public FolderWatch(string folder, bool seesAll)
    {
        _watcher = new() { IncludeSubdirectories = seesAll, NotifyFilter = NotifyFilters.FileName | NotifyFilters.DirectoryName };
        _watcher.NotifyFilter |= seesAll ? NotifyFilters.LastWrite | NotifyFilters.Size : 0;
        _watcher.Created += OnChange;
        _watcher.Changed += OnChange;
        _watcher.Deleted += OnChange;
        _watcher.Renamed += (_, _) => _changes.Writer.TryWrite(true);
        _watcher.Error += (_, failure) => OnError(failure.GetException());
        try
        {
            _watcher.Path = folder;
            _watcher.EnableRaisingEvents = true;
        }
        catch (Exception e) when (e is IOException or ArgumentException or UnauthorizedAccessException)
        {
            OnError(e);
        }
    }

    /// <summary>Looks at a folder now and after each change, until <paramref name="isDone"/> says so. That may block.</summary>
    /// <exception cref="IOException">The kernel cannot watch the whole folder, as at the limit <c>max_user_watches</c>.</exception>
    public static async Task LookUntilAsync(string folder, Func<bool> isDone, TimeProvider time, CancellationToken cancellationToken)
    {
        using var watch = await OwnThread.RunAsync(() => new FolderWatch(folder, seesAll: true));
        while (true)
        {
            await watch.SettleAsync(time, cancellationToken);
            var start = time.GetTimestamp();
            if (await OwnThread.RunAsync(isDone))
            {
                return;
            }

            var share = time.GetElapsedTime(start) * PausePerLook;
            await Task.Delay(share < s_longestPause ? share : s_longestPause, time, cancellationToken);
            await watch.NextChangeAsync(cancellationToken);
        }
    }

    /// <exception cref="IOException">The watch has failed.</exception>
    public async Task NextChangeAsync(CancellationToken cancellationToken)
    {
        await _changes.Reader.WaitToReadAsync(cancellationToken);
        _changes.Reader.TryRead(out _);
    }

    public void Dispose() => _watcher.Dispose();

    private async Task SettleAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        for (var step = 0; step < MaxQuietSteps; step++)
        {
            await Task.Delay(s_quietStep, time, cancellationToken);
            if (!_changes.Reader.TryRead(out _))
            {
                return;
            }
        }
    }

    private void OnChange(object sender, FileSystemEventArgs change)
    {
        if (!VolumeInspector.IsPidFile(change.FullPath))
        {
            _changes.Writer.TryWrite(true);
        }
    }

    private void OnError(Exception error)
    {
        if (error is InternalBufferOverflowException)
        {
            _changes.Writer.TryWrite(true);
            return;
        }

        _changes.Writer.TryComplete(new IOException(error.Message, error));
    }
}
