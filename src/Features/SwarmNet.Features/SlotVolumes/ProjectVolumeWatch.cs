using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Tells this node's reports which of the volumes that <c>swarm up</c> has made no task has changed. A volume is unchanged only while
/// the kernel watches it, so anything that goes wrong here makes its tasks wait for their host.
/// </summary>
internal sealed partial class ProjectVolumeWatch(NodeHost host, TimeProvider time) : INodePart
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _stop = new();

    // The names of the volumes that were created, replaced or removed. An empty one only wakes the loop.
    private readonly Channel<string> _replaced = Channel.CreateUnbounded<string>();
    private readonly Dictionary<string, Watch> _watches = new(StringComparer.Ordinal);
    private Task _loop = Task.CompletedTask;

    public Task StartAsync()
    {
        if (host.Volumes is { } store)
        {
            _loop = Task.Run(() => RunAsync(store));
        }

        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    [LoggerMessage(LogLevel.Warning, "Volume {Volume} counts as changed, because it cannot be watched: {Error}")]
    private static partial void LogNotWatched(ILogger logger, string volume, string error);

    private static string? StackOf(ContainerRecord container) =>
        container.Labels.ContainsKey(TaskContainer.ServiceLabel) ? container.Labels.GetValueOrDefault(StoreView.StackLabel) : null;

    /// <summary>Null for a volume that is gone, cannot be read, or has its data elsewhere.</summary>
    private static (long, ulong)? FolderOf(VolumeStore store, string name)
    {
        try
        {
            return store.Find(name) is { Options.Count: 0 } volume ? FileListing.StatusOf(volume.Path)?.Id : null;
        }
        catch (Exception e) when (VolumeInspector.IsUnreadable(e))
        {
            return null;
        }
    }

    private async Task RunAsync(VolumeStore store)
    {
        void OnChange(string action, string name) => _replaced.Writer.TryWrite(name);
        void OnMount() => _replaced.Writer.TryWrite("");
        store.Happened += OnChange;
        store.Users.Held += OnMount;
        try
        {
            Task? replaced = null;
            while (true)
            {
                var changed = host.Containers.Changed;
                while (_replaced.Reader.TryRead(out var name))
                {
                    await EndAsync(name);
                    store.Findings.Set(name, VolumeContents.Unknown);
                }

                await WatchMountedAsync(store);
                replaced = replaced is { IsCompleted: false } ? replaced : _replaced.Reader.WaitToReadAsync(_stop.Token).AsTask();
                await Task.WhenAny(changed, replaced);
                await Task.Delay(s_pause, time, _stop.Token);
            }
        }
        finally
        {
            store.Happened -= OnChange;
            store.Users.Held -= OnMount;
            foreach (var name in _watches.Keys.ToList())
            {
                await EndAsync(name);
                store.Findings.Set(name, VolumeContents.Unknown);
            }
        }
    }

    /// <summary>The oldest container has most likely filled the volume. A watch outlasts it, until a start exchanges the folder.</summary>
    private async Task WatchMountedAsync(VolumeStore store)
    {
        var mounted =
            from container in host.Containers.List()
            let stack = StackOf(container)
            where stack is not null
            from volume in ContainerVolume.AllOf(container, host.Containers)
            where volume.Point.Volume.StartsWith(ProjectVolumeNames.PrefixOf(stack), StringComparison.Ordinal)
            where store.Findings.Of(volume.Point.Volume) < VolumeContents.Data
            orderby container.Created
            select volume;
        foreach (var volume in mounted.DistinctBy(volume => volume.Point.Volume))
        {
            var name = volume.Point.Volume;
            if (FolderOf(store, name) is { } folder && _watches.GetValueOrDefault(name)?.Folder != folder)
            {
                await EndAsync(name);
                var end = new CancellationTokenSource();
                _watches[name] = new(folder, end, WatchAsync(store, volume, end.Token));
            }
        }
    }

    private async Task WatchAsync(VolumeStore store, ContainerVolume volume, CancellationToken cancellationToken)
    {
        var (name, folder) = (volume.Point.Volume, volume.Point.Source);
        VolumeContents Inspect() => ProjectVolumeNames.PathOf(StackOf(volume.Container)!, name) is null
            ? volume.Inspect(findsCopies: false, isNew: false).Contents
            : PlaceInspector.Inspect(folder);
        bool Report()
        {
            store.Findings.Set(name, Inspect());
            return store.Findings.Of(name) >= VolumeContents.Data;
        }

        try
        {
            // A volume with data may have too many folders to watch.
            if (await OwnThread.RunAsync(Inspect) is >= VolumeContents.Data and var contents)
            {
                store.Findings.Set(name, contents);
                return;
            }

            await FolderWatch.LookUntilAsync(folder, Report, time, cancellationToken);
        }
        catch (IOException e)
        {
            store.Findings.Set(name, VolumeContents.Unknown);
            LogNotWatched(host.Loggers.CreateLogger<ProjectVolumeWatch>(), name, e.Message);
        }
    }

    private async Task EndAsync(string name)
    {
        if (_watches.Remove(name, out var watch))
        {
            await watch.End.CancelAsync();
            await watch.Work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            watch.End.Dispose();
        }
    }

    /// <param name="Folder">The device and inode of the watched folder.</param>
    /// <param name="End">Ends it.</param>
    /// <param name="Work">The watch.</param>
    private sealed record Watch((long, ulong) Folder, CancellationTokenSource End, Task Work);
}
