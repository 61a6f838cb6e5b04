using System.Collections.Concurrent;
using System.Diagnostics;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>A snapshot of a group of volumes.</summary>
/// <param name="Waited">The time from the request to the freeze.</param>
/// <param name="Frozen">How long the containers were frozen.</param>
/// <param name="Digests">The <see cref="VerifiedCopy.DigestOf"/> of each volume.</param>
internal sealed record VolumeSnapshot(TimeSpan Waited, TimeSpan Frozen, List<string> Digests);

/// <summary>
/// A node's snapshots, from which it sends standby copies. Each is a second folder that rsync brings up to date while the containers
/// run, so that only the last changes are staged while they are frozen.
/// </summary>
internal sealed class VolumeSnapshots(VolumeStore store, TimeProvider time)
{
    private const int MaxLivePasses = 3;

    private static readonly TimeSpan s_longPass = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_keep = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, bool> _busy = new(StringComparer.Ordinal);

    /// <summary>Deletes the snapshots that have not been renewed for three periods, and those of volumes that have left.</summary>
    public static void RemoveUnused(VolumeStore store, DateTimeOffset now)
    {
        foreach (var folder in Directory.Exists(store.SnapshotFolder) ? Directory.GetDirectories(store.SnapshotFolder) : [])
        {
            var expiry = new FileInfo(Path.Combine(folder, "expiry"));
            if (store.Stamps.Of(Path.GetFileName(folder))?.State is not (State.Current or State.Sealed)
                || (expiry.Exists ? expiry.LastWriteTimeUtc : Directory.GetLastWriteTimeUtc(folder) + s_keep) < now)
            {
                FileTree.Remove(folder);
            }
        }
    }

    /// <param name="volumes">The volumes' names, with the IDs that their stamps must have.</param>
    /// <param name="policy">The period and the longest freeze.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<VolumeSnapshot> TakeAsync(
        List<(string Name, string Id)> volumes, StandbyPolicy policy, CancellationToken cancellationToken)
    {
        var (start, names) = (time.GetTimestamp(), volumes.ConvertAll(volume => volume.Name));
        var claimed = names.FindAll(name => _busy.TryAdd(name, true));
        using var mounted = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watchers = names.ConvertAll(_ => new CancellationTokenSource());
        try
        {
            var copies = claimed.Count == names.Count ? volumes.ConvertAll(volume => Open(volume, policy))
                : throw new ApiException(409, "an earlier snapshot is still being taken");
            await Task.Run(() => CatchUp(copies, cancellationToken), CancellationToken.None);
            foreach (var (name, watcher) in names.Zip(watchers))
            {
                watcher.Token.Register(mounted.Cancel);
                store.Users.Watch(name, watcher);
            }

            var waited = time.GetElapsedTime(start);
            var frozen = await ContainerFreeze.RunAsync(
                store.Users.ContainersOf(names), policy.Freeze, token => copies.ForEach(copy => copy.RunFrozen(token)), mounted.Token);
            watchers.ForEach(watcher => watcher.Token.ThrowIfCancellationRequested());
            volumes.ForEach(volume => Require(volume));
            var digests = await Task.Run(
                () => names.ConvertAll(name => VerifiedCopy.DigestOf(DataOf(name), cancellationToken)), CancellationToken.None);
            return new(waited, frozen, digests);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(409, "a container started with the volumes during the freeze");
        }
        catch (TimeoutException)
        {
            throw new ApiException(504, $"the last changes could not be staged within a freeze of {policy.Freeze.TotalSeconds} s");
        }
        catch (CopyException failure) when (failure.Fault == CopyFault.NoRoom)
        {
            // The tasks need the room more.
            names.ForEach(name => FileTree.Remove(FolderOf(name)));
            throw;
        }
        catch (Exception e) when (e is ContainerException or LinuxException or IOException)
        {
            throw new ApiException(500, e.Message);
        }
        finally
        {
            names.Zip(watchers).ToList().ForEach(one => store.Users.Unwatch(one.First, one.Second));
            claimed.ForEach(name => _busy.TryRemove(name, out _));
            watchers.ForEach(watcher => watcher.Dispose());
        }
    }

    /// <summary>Sends a snapshot to <see cref="Rsync.ReceiveAsync"/>. That verifies it, so it needs no lock.</summary>
    public Task SendAsync(string name, RsyncPeer peer, CancellationToken cancellationToken) =>
        VolumeUse.IsName(name) && Directory.Exists(DataOf(name)) ? Rsync.SendAsync(DataOf(name), peer, cancellationToken)
            : throw new ApiException(404, $"volume {Wording.Plain(name)} has no snapshot");

    /// <summary>A pass that took long has left much for the freeze.</summary>
    private static void CatchUp(List<VerifiedCopy> copies, CancellationToken cancellationToken)
    {
        var watch = new Stopwatch();
        for (var pass = 0; pass == 0 || (pass < MaxLivePasses && watch.Elapsed > s_longPass); pass++)
        {
            watch.Restart();
            copies.ForEach(copy => copy.Run(isLive: true, cancellationToken));
        }
    }

    private string FolderOf(string name) => Path.Combine(store.SnapshotFolder, name);

    private string DataOf(string name) => Path.Combine(FolderOf(name), "data");

    private VolumeRecord Require((string Name, string Id) wanted) =>
        store.Find(wanted.Name) is { } volume && !VolumeUse.PreventCopying(volume.Options)
        && store.Stamps.Of(wanted.Name) is { State: State.Current } stamp && (stamp.Name, stamp.Id) == wanted
            ? volume
            : throw new ApiException(409, $"volume {Wording.Plain(wanted.Name)} is no longer the current copy");

    private VerifiedCopy Open((string Name, string Id) wanted, StandbyPolicy policy)
    {
        var (source, folder) = (Require(wanted).Path, FolderOf(wanted.Name));
        var expiry = Path.Combine(Directory.CreateDirectory(folder).FullName, "expiry");
        File.WriteAllBytes(expiry + ".new", []);
        File.SetLastWriteTimeUtc(expiry + ".new", (time.GetUtcNow() + (3 * policy.Period) + s_keep).UtcDateTime);
        File.Move(expiry + ".new", expiry, overwrite: true);
        return new VerifiedCopy(source, DataOf(wanted.Name), Path.Combine(folder, "records"))
        {
            Clones = true,
            Execute = (command, token) => Rsync.RunAsync(folder, source, command, peer: null, token).GetAwaiter().GetResult(),
        };
    }
}
