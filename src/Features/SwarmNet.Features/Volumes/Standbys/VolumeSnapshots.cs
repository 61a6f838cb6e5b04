using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Linux;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>What the leader asks for.</summary>
/// <param name="Volumes">The volumes' names, with the IDs that their stamps must have, or for a move their successors.</param>
/// <param name="Policy">The period and the longest freeze.</param>
/// <param name="Id">The snapshot's ID.</param>
/// <param name="Purpose">What it is for.</param>
internal sealed record SnapshotRequest(
    List<(string Name, string Id)> Volumes, StandbyPolicy Policy, string Id, SnapshotPurpose Purpose = SnapshotPurpose.Standby);

/// <summary>A snapshot of a group of volumes.</summary>
/// <param name="Waited">The time from the request to the freeze.</param>
/// <param name="Frozen">How long the containers were frozen.</param>
/// <param name="Method">The slowest method that a volume needed.</param>
/// <param name="FrozenBytes">The size of the files that were compared or cloned during the freeze.</param>
/// <param name="Files">How many files were listed during the freeze.</param>
/// <param name="Volumes">The volumes, whose labels and options their copies get.</param>
internal sealed record VolumeSnapshot(
    TimeSpan Waited, TimeSpan Frozen, SnapshotMethod Method, long FrozenBytes, long Files,
    List<VolumeRecord> Volumes);

/// <summary>
/// A node's snapshots, from which it sends standby copies and moves. Each is a <see cref="VolumeMirror"/> that is brought up to date
/// while the containers run, so that only the last changes are staged while they are frozen.
/// </summary>
internal sealed class VolumeSnapshots(VolumeStore store, TimeProvider time)
{
    private const int MaxLivePasses = 3;
    private const int MaxBackupFreezes = 20;
    private const int SlowDiskBytesPerSecond = 16 << 20;

    private static readonly TimeSpan s_keep = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_turnTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_freezePause = TimeSpan.FromMilliseconds(250);

    // By folder.
    private static readonly ConcurrentDictionary<string, Slot> s_slots = new(StringComparer.Ordinal);

    /// <summary>Longer than the resolution of any file system's change times.</summary>
    public TimeSpan Margin { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Deletes the snapshots that have not been renewed for three periods, and those of volumes that have left.</summary>
    public static void RemoveUnused(VolumeStore store, DateTimeOffset now)
    {
        foreach (var folder in Directory.Exists(store.SnapshotFolder) ? Directory.GetDirectories(store.SnapshotFolder) : [])
        {
            var (name, slot, expiry) = (Path.GetFileName(folder), SlotOf(folder), new FileInfo(Path.Combine(folder, "expiry")));
            var hasLeft = store.Find(name) is null || store.Stamps.Of(name)?.State is not (null or State.Current or State.Sealed);

            // The volumes of a group are sent one after the other, which can take long.
            var isAwaited = s_slots.Values.Any(other =>
                other.Group == slot.Group && (other.Turn.CurrentCount == 0 || now - other.UsedAt < s_keep));
            var isExpired = !isAwaited && (expiry.Exists ? expiry.LastWriteTimeUtc : Directory.GetLastWriteTimeUtc(folder) + s_keep) < now;
            if (hasLeft || isExpired)
            {
                TryRemove(store, name);
            }
        }
    }

    /// <summary>Deletes a volume's snapshot. False while it is being taken or sent. A backup that holds it is ended.</summary>
    public static bool TryRemove(VolumeStore store, string name)
    {
        var slot = SlotOf(Path.Combine(store.SnapshotFolder, name));
        if (!slot.Turn.Wait(0))
        {
            slot.Hold?.End("the node's disk is nearly full, or the volume has left the node");
            return false;
        }

        try
        {
            slot.Remove();
            return true;
        }
        finally
        {
            slot.Turn.Release();
        }
    }

    public Task<VolumeSnapshot> TakeAsync(SnapshotRequest request, CancellationToken cancellationToken) =>
        TakeAsync(request, hold: null, cancellationToken);

    /// <summary>With a hold, the snapshot stays unchanged until that ends.</summary>
    public async Task<VolumeSnapshot> TakeAsync(SnapshotRequest request, SnapshotHold? hold, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        List<Slot> slots = [];
        List<Slot> temporary = [];
        try
        {
            request.Volumes.ForEach(volume => Require(volume, request.Purpose));
            foreach (var name in request.Volumes.Select(volume => volume.Name).Order(StringComparer.Ordinal))
            {
                // Tasks may wait for a move, and a backup can be repeated.
                if (request.Purpose is SnapshotPurpose.Precopy or SnapshotPurpose.Move)
                {
                    SlotOf(FolderOf(name)).Hold?.End($"volume {name} is being moved");
                }

                slots.Add(await ClaimAsync(name, cancellationToken));
                slots[^1].Hold = hold;
                temporary.AddRange(hold is not null && !Directory.Exists(FolderOf(name)) ? [slots[^1]] : []);
            }

            var snapshot = await TakeAsync(request, start, cancellationToken);
            await (hold?.KeepAsync(snapshot) ?? Task.CompletedTask);
            return snapshot;
        }
        catch (Exception e) when (CopyException.IsOfFullDisk(e) || e is CopyException { Fault: CopyFault.NoRoom })
        {
            // The tasks need the room more.
            slots.ForEach(slot => slot.Remove());
            throw e as CopyException ?? new CopyException($"the snapshot does not fit: {e.Message}", CopyFault.NoRoom);
        }
        catch (Exception e) when (e is ContainerException or IOException)
        {
            throw new ApiException(500, e.Message);
        }
        finally
        {
            Release(slots, temporary);
        }
    }

    public void RenewHold(string name, string id) => Held(name, id).Hold.Renew();

    /// <summary>How many files a snapshot has so far. It may be asked while the snapshot is being taken.</summary>
    public long FilesOf(string name) => s_slots.GetValueOrDefault(FolderOf(name))?.Sender?.Mirror.Entries.Count ?? 0;

    /// <summary>Writes a volume of a held snapshot as a <see cref="VolumeArchive"/>.</summary>
    public async Task ExportAsync(string name, string id, Func<Task<Stream>> open, CancellationToken cancellationToken)
    {
        var (hold, sender) = Held(name, id);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, hold.Ended);
        try
        {
            await VolumeArchive.WriteAsync(sender.Mirror.Data, await open(), isLive: false, ending.Token, hold.Ended);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(409, $"the snapshot was given up, because {hold.Reason}");
        }
    }

    /// <summary>Sends exactly that snapshot to a <see cref="CopyReceiver"/>.</summary>
    public async Task SendAsync(string name, string id, Func<SnapshotSender, Task> send, CancellationToken cancellationToken)
    {
        var slot = VolumeUse.IsName(name) && Directory.Exists(FolderOf(name)) ? await ClaimAsync(name, cancellationToken)
            : throw NoSnapshot(name);
        try
        {
            var sender = slot.Sender?.Id == id ? slot.Sender : throw NoSnapshot(name);
            await send(sender);
        }
        catch (CopyException failure) when (failure.Fault == CopyFault.Damaged)
        {
            slot.Sender = null;
            throw;
        }
        finally
        {
            Release(slot);
        }
    }

    private static Slot SlotOf(string folder) => s_slots.GetOrAdd(folder, _ => new Slot(folder));

    private static ApiException NoSnapshot(string name) => new(404, $"volume {Wording.Plain(name)} has no snapshot, or a later one");

    /// <summary>A pass that took longer than the freeze may have left too much for it.</summary>
    private static void CatchUp(List<Slot> slots, SnapshotRequest request, CancellationToken cancellationToken)
    {
        slots.ForEach(slot => slot.Run(sender => sender.Prepare()));
        var watch = new Stopwatch();
        var passes = request.Purpose switch { SnapshotPurpose.Move => 0, SnapshotPurpose.Precopy => 1, _ => MaxLivePasses };
        for (var pass = 0; pass < passes && (pass == 0 || watch.Elapsed > request.Policy.Freeze); pass++)
        {
            // A pass syncs the file system, and with it the whole snapshot that a backup has just made and soon deletes.
            if (pass > 0 && request.Purpose == SnapshotPurpose.Backup
                && slots.Sum(slot => slot.Sender!.Mirror.PendingBytes()) < request.Policy.Freeze.TotalSeconds * SlowDiskBytesPerSecond)
            {
                return;
            }

            watch.Restart();
            slots.ForEach(slot => slot.Run(sender => sender.Mirror.CatchUp(cancellationToken)));
        }
    }

    private static void Capture(List<Slot> slots, CancellationToken cancellationToken) =>
        slots.ForEach(slot => slot.Run(sender => sender.Mirror.Capture(cancellationToken)));

    private async Task<VolumeSnapshot> TakeAsync(SnapshotRequest request, long start, CancellationToken cancellationToken)
    {
        var (id, slots) = (request.Id, request.Volumes.ConvertAll(one => Open(one, request)));
        var senders = slots.ConvertAll(slot => slot.Sender!);
        slots.ForEach(slot => slot.Group = id);
        var converts = request.Purpose == SnapshotPurpose.Standby
            && request.Volumes.ConvertAll(volume => SubvolumeConversion.Request(store, Require(volume, request.Purpose))).Contains(true);
        TimeSpan waited;
        TimeSpan frozen;
        try
        {
            (waited, frozen) = await CaptureUndisturbedAsync(slots, request, start, cancellationToken);
        }
        catch (TimeoutException)
        {
            var missed = $"the last changes could not be staged within a freeze of {request.Policy.Freeze.TotalSeconds} s";
            throw converts ? new CopyException($"{missed}, and the volume is no Btrfs subvolume yet", CopyFault.NoSubvolume)
                : new CopyException(missed, CopyFault.MissedFreeze);
        }
        catch (ContainerException failure) when (failure.InnerException is NotSupportedException)
        {
            throw new CopyException(failure.Message, CopyFault.OldContainer);
        }

        var volumes = request.Volumes.ConvertAll(volume => Require(volume, request.Purpose));
        await OwnThread.RunAsync(() => slots.ForEach(slot => slot.Run(sender => sender.Complete(id, cancellationToken))));

        var mirrors = senders.ConvertAll(sender => sender.Mirror);
        return new(
            waited, frozen, converts ? SnapshotMethod.Convertible : mirrors.Min(mirror => mirror.Method),
            mirrors.Sum(mirror => mirror.CapturedBytes),
            mirrors.Where(mirror => mirror.Method != SnapshotMethod.Subvolume).Sum(mirror => (long)mirror.Entries.Count), volumes);
    }

    /// <summary>The leader repeats a standby copy or a move, but a backup must outlast the start of a scheduled job by itself.</summary>
    private async Task<(TimeSpan Waited, TimeSpan Frozen)> CaptureUndisturbedAsync(
        List<Slot> slots, SnapshotRequest request, long start, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            await OwnThread.RunAsync(() => CatchUp(slots, request, cancellationToken));
            var waited = time.GetElapsedTime(start);
            if (await TryCaptureAsync(slots, request, cancellationToken) is { } frozen)
            {
                return (waited, frozen);
            }

            if (request.Purpose != SnapshotPurpose.Backup)
            {
                throw new ApiException(409, "a container started with the volumes during the freeze");
            }

            if (attempt == MaxBackupFreezes)
            {
                throw new ApiException(409, $"a container started with the volumes during each of {attempt} freezes: pass --stop");
            }

            await Task.Delay(s_freezePause, time, cancellationToken);
        }
    }

    /// <summary>Returns how long the containers were frozen; null if another one has started with the volumes meanwhile.</summary>
    private async Task<TimeSpan?> TryCaptureAsync(List<Slot> slots, SnapshotRequest request, CancellationToken cancellationToken)
    {
        if (request.Purpose == SnapshotPurpose.Precopy)
        {
            var subvolumes = slots.FindAll(slot => slot.Sender!.Mirror.Method == SnapshotMethod.Subvolume);
            await OwnThread.RunAsync(() => Capture(subvolumes, cancellationToken));
            return TimeSpan.Zero;
        }

        var names = request.Volumes.ConvertAll(volume => volume.Name);
        using var mounted = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watchers = names.ConvertAll(_ => new CancellationTokenSource());
        try
        {
            foreach (var (name, watcher) in names.Zip(watchers))
            {
                watcher.Token.Register(mounted.Cancel);
                store.Users.Watch(name, watcher);
            }

            var frozen = TimeSpan.Zero;
            if (request.Purpose is SnapshotPurpose.Standby or SnapshotPurpose.Backup)
            {
                frozen = await ContainerFreeze.RunAsync(
                    store.Users.ContainersOf(names), request.Policy.Freeze, token => Capture(slots, token), mounted.Token);
            }
            else
            {
                await OwnThread.RunAsync(() => Capture(slots, mounted.Token));
            }

            return HasStarted() ? null : frozen;
        }
        catch (Exception e) when (e is OperationCanceledException or TimeoutException or CopyException { Fault: CopyFault.Disturbed }
            && HasStarted() && !cancellationToken.IsCancellationRequested)
        {
            // Its first write may be noticed before the cancellation arrives.
            return null;
        }
        finally
        {
            names.Zip(watchers).ToList().ForEach(one => store.Users.Unwatch(one.First, one.Second));
            watchers.ForEach(watcher => watcher.Dispose());
        }

        bool HasStarted() => watchers.Exists(watcher => watcher.IsCancellationRequested);
    }

    private (SnapshotHold Hold, SnapshotSender Sender) Held(string name, string id) =>
        s_slots.GetValueOrDefault(FolderOf(name)) is { Hold: { } hold, Sender: { } sender } && sender.Id == id ? (hold, sender)
            : throw NoSnapshot(name);

    private string FolderOf(string name) => Path.Combine(store.SnapshotFolder, name);

    /// <summary>A use that the leader has given up may take a moment to end.</summary>
    private async Task<Slot> ClaimAsync(string name, CancellationToken cancellationToken)
    {
        var slot = SlotOf(FolderOf(name));
        if (await slot.Turn.WaitAsync(s_turnTimeout, cancellationToken))
        {
            return slot;
        }

        throw slot.Hold is null
            ? new ApiException(409, "an earlier snapshot is still being taken or sent")
            : new CopyException($"a backup is reading volume {name}", CopyFault.HeldByBackup);
    }

    private void Release(List<Slot> slots, List<Slot> temporary)
    {
        try
        {
            temporary.ForEach(slot => slot.Remove());
        }
        finally
        {
            slots.ForEach(Release);
        }
    }

    private void Release(Slot slot)
    {
        slot.Hold = null;
        slot.UsedAt = time.GetUtcNow();
        slot.Turn.Release();
    }

    private VolumeRecord Require((string Name, string Id) wanted, SnapshotPurpose purpose)
    {
        var stamp = store.Stamps.Of(wanted.Name) is { } own && own.Name == wanted.Name ? own : null;
        var isMeant = purpose switch
        {
            SnapshotPurpose.Standby => stamp is { State: State.Current } && stamp.Id == wanted.Id,
            SnapshotPurpose.Precopy or SnapshotPurpose.Backup => stamp is null or { State: State.Current },
            _ => stamp is { State: State.Sealed } && stamp.SuccessorId == wanted.Id && !store.Users.IsHeld(wanted.Name),
        };
        return isMeant && store.Find(wanted.Name) is { } volume && !VolumeUse.PreventCopying(volume.Options) ? volume
            : throw new ApiException(409, $"volume {Wording.Plain(wanted.Name)} is no longer the current copy");
    }

    private Slot Open((string Name, string Id) wanted, SnapshotRequest request)
    {
        var (source, folder) = (Require(wanted, request.Purpose).Path, FolderOf(wanted.Name));
        var expiry = Path.Combine(Directory.CreateDirectory(folder).FullName, "expiry");
        if (request.Purpose != SnapshotPurpose.Backup)
        {
            File.WriteAllBytes(expiry + ".new", []);
            File.SetLastWriteTimeUtc(expiry + ".new", (time.GetUtcNow() + (3 * request.Policy.Period) + s_keep).UtcDateTime);
            File.Move(expiry + ".new", expiry, overwrite: true);
        }

        var slot = SlotOf(folder);
        slot.Sender ??= new SnapshotSender(new VolumeMirror(source, folder, Margin), time);
        return slot;
    }

    /// <summary>One volume's snapshot. Only the holder of the turn changes it, or its folder.</summary>
    [SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and lasts as long as the process.")]
    private sealed class Slot(string folder)
    {
        public SemaphoreSlim Turn { get; } = new(1);

        /// <summary>Null while nothing is known of what the folder has.</summary>
        public SnapshotSender? Sender { get; set; }

        /// <summary>Set while a backup has the turn.</summary>
        public SnapshotHold? Hold { get; set; }

        /// <summary>The same for the volumes of one snapshot.</summary>
        public string Group { get; set; } = Stamps.NewId();

        public DateTimeOffset UsedAt { get; set; }

        /// <summary>Runs a step that changes the snapshot, and forgets the snapshot if that may have been left half done.</summary>
        public void Run(Action<SnapshotSender> step)
        {
            try
            {
                step(Sender!);
            }
            catch (Exception e) when (e is not (OperationCanceledException or CopyException { Fault: CopyFault.Disturbed }))
            {
                Sender = null;
                throw;
            }
        }

        public void Remove()
        {
            Sender = null;
            FileSystems.Remove(Path.Combine(folder, "data"));
            FileTree.Remove(folder);
        }
    }
}
