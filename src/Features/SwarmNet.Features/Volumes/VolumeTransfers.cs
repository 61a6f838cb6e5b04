using System.IO.Hashing;
using System.IO.Pipelines;
using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Features.Volumes.Room;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// A node's end of moves, exports, imports and standby copies. An incoming volume is staged under an ID, and gets its name afterwards.
/// Staging a volume again discards the earlier copy, so a deposed leader cannot install an outdated one.
/// </summary>
internal sealed class VolumeTransfers
{
    private static readonly TimeSpan s_precopyLifetime = TimeSpan.FromHours(1);

    private readonly VolumeStore _store;
    private readonly IContainerEngine _containers;
    private readonly Lazy<VolumeStore> _incoming;
    private readonly Lock _lock = new();

    // The ID of each volume's latest copy, and whether that copy is complete.
    private readonly Dictionary<string, (string Id, bool IsComplete)> _staged = new(StringComparer.Ordinal);

    // What each volume's move has delivered while the tasks ran. A transfer takes it out while it patches it.
    private readonly Dictionary<string, VolumeRecord> _precopies = new(StringComparer.Ordinal);
    private int _receiving;

    public VolumeTransfers(VolumeStore store, IContainerEngine containers)
    {
        (_store, _containers) = (store, containers);
        _incoming = new(OpenIncoming, LazyThreadSafetyMode.PublicationOnly);
        if (store.HasIncoming)
        {
            _ = Task.Run(() =>
            {
                // If it fails, the next transfer tries again and reports why.
                lock (_lock)
                {
                    _ = _incoming.Value;
                }
            });
        }
    }

    private RestoredCopies Restored => new(_store, _incoming.Value);

    /// <summary>Checks that the volume can be exported, and only then asks for the stream to write to.</summary>
    public async Task ExportAsync(string name, bool isLive, Func<Task<Stream>> open, CancellationToken cancellationToken)
    {
        var volume = _store.Find(name) ?? throw new ApiException(404, $"get {name}: no such volume");
        CheckOwnFolder(name, volume.Options);
        using var touched = new CancellationTokenSource();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, touched.Token);
        try
        {
            if (!isLive)
            {
                _store.Users.Watch(name, touched);
                CheckUnused(name, "stop it, or export with --live and accept a copy that may be inconsistent");
            }

            await VolumeArchive.WriteAsync(volume.Path, await open(), isLive, ending.Token, touched.Token);
        }
        catch (OperationCanceledException) when (touched.IsCancellationRequested)
        {
            throw new ApiException(
                409, $"volume {name} was mounted or replaced while it was read: keep its services stopped, and try again");
        }
        finally
        {
            _store.Users.Unwatch(name, touched);
        }
    }

    /// <summary>
    /// Unpacks an archive and returns the copy's ID. Without <paramref name="like"/>, the volume keeps its labels and options.
    /// </summary>
    public async Task<string> StageAsync(
        string name, VolumeRecord? like, Stream archive, Action<long>? progress, CancellationToken cancellationToken)
    {
        CheckName(name);
        CheckReplaceable(name);
        return await StageBesideAsync(name, like, archive, progress, cancellationToken);
    }

    /// <summary>Deletes a staged copy that is not going to be installed.</summary>
    public void Discard(string name, string id)
    {
        lock (_lock)
        {
            if (_staged.GetValueOrDefault(name).Id == id)
            {
                Discard(name);
            }
            else if (Restored.Has(name, id))
            {
                _incoming.Value.Remove(id);
            }
        }
    }

    /// <summary>Makes a staged copy one of the <see cref="RestoredCopies"/>, if it could be installed now.</summary>
    public void KeepForRestore(string name, string id)
    {
        lock (_lock)
        {
            CheckReplaceable(name);
            if (!Restored.Has(name, id))
            {
                Restored.Keep(name, _staged.GetValueOrDefault(name) == (id, true) ? id : throw Superseded(name));
                _staged.Remove(name);
            }
        }
    }

    /// <summary>Stages an archive while containers may still use the volume that it is to replace.</summary>
    public async Task<string> StageBesideAsync(
        string name, VolumeRecord? like, Stream archive, Action<long>? progress, CancellationToken cancellationToken)
    {
        CheckName(name);
        var (id, none, model) = (Identifiers.New(), new Dictionary<string, string>(), like ?? _store.Find(name) ?? LastSetAside(name));
        CheckOwnFolder(name, model?.Options ?? none);
        CheckOwnFolder(name, _store.Find(name)?.Options ?? none);
        VolumeRecord copy;
        lock (_lock)
        {
            Discard(name);
            copy = _incoming.Value.Create(id, model?.Labels ?? none, model?.Options ?? none);
            _staged[name] = (id, false);
        }

        try
        {
            await VolumeArchive.ReadAsync(archive, copy.Path, needsChecksum: like is not null, progress, cancellationToken);
            lock (_lock)
            {
                _staged[name] = _staged.GetValueOrDefault(name).Id == id ? (id, true) : throw Superseded(name);
            }

            return id;
        }
        catch
        {
            _incoming.Value.Remove(id);
            throw;
        }
    }

    /// <summary>
    /// Gives a staged copy its name, or with a stamp a temporary one. Returns the new name of the volume that it replaced, or an empty
    /// text.
    /// </summary>
    public string Install(string name, string id, VolumeStamp? stamp = null)
    {
        lock (_lock)
        {
            if (_staged.GetValueOrDefault(name) != (id, true))
            {
                return (stamp is null ? Restored.Install(name, id, () => CheckReplaceable(name)) : null) ?? throw Superseded(name);
            }

            _staged.Remove(name);
            try
            {
                if (stamp is null)
                {
                    return _store.Install(_incoming.Value, id, name, () => CheckReplaceable(name));
                }

                CheckReplaceable(name);
                _incoming.Value.Stamps.Write(id, stamp);
                var arriving = ArrivingName(stamp);

                // An earlier leader has delivered the same data.
                return _store.Find(arriving) is null ? _store.Install(_incoming.Value, id, arriving, static () => { }) : "";
            }
            finally
            {
                _incoming.Value.Remove(id);
            }
        }
    }

    /// <summary>
    /// Receives a snapshot for a move, and returns the copy's ID. It starts from what the move has delivered before, or else from a
    /// standby copy or an old copy with that identity. Only a final copy can be installed.
    /// </summary>
    public async Task<string> StageAsync(
        VolumeRecord like, string identity, bool isFinal, CopyReceiver receiver, CancellationToken cancellationToken)
    {
        var name = like.Name;
        CheckName(name);
        CheckOwnFolder(name, like.Options);
        VolumeRecord? earlier;
        VolumeRecord? copy = null;
        lock (_lock)
        {
            _precopies.Remove(name, out earlier);
            Interlocked.Increment(ref _receiving);
        }

        try
        {
            if (isFinal)
            {
                CheckReplaceable(name);
            }

            copy = earlier is not null && receiver.Method == TransferMethod.Patch ? earlier : CreateIncoming(like);
            var basis = earlier ?? BasisOf(new VolumeStamp { Name = name, Identity = identity }, receiver).Copy;
            await receiver.ReceiveAsync(copy.Path, basis is null ? null : new(basis.Path, MayShare: false), false, cancellationToken);
            Keep(name, copy, isFinal);
            var id = copy.Name;
            (earlier, copy) = (earlier == copy ? null : earlier, null);
            return id;
        }
        catch (CopyException failure) when (earlier is not null && failure.Fault is CopyFault.NoBasis or CopyFault.Differs)
        {
            // It is still a good basis for rsync, which comes next.
            File.Delete(CopyReceiver.RecordFile(earlier.Path));
            Keep(name, earlier, isFinal: false);
            (earlier, copy) = (null, earlier == copy ? null : copy);
            throw;
        }
        finally
        {
            Interlocked.Decrement(ref _receiving);
            RemoveIncoming(copy);
            RemoveIncoming(earlier);
        }
    }

    /// <summary>Receives the differences from the newest standby copy, and keeps the verified result beside it.</summary>
    public async Task KeepStandbyAsync(VolumeStamp stamp, VolumeRecord like, CopyReceiver receiver, CancellationToken cancellationToken)
    {
        CheckOwnFolder(stamp.Name, like.Options);
        var (earlier, isStandby) = BasisOf(stamp, receiver);
        var basis = earlier is null ? null : new CopyBasis(earlier.Path, isStandby)
        {
            TryTakeSpare = (snapshot, path) => like.Options.Count == 0 && new SpareTrees(_store).TryTake(stamp.Name, snapshot, path),
        };
        var copy = CreateIncoming(like);
        try
        {
            await receiver.ReceiveAsync(copy.Path, basis, isStandby: true, cancellationToken);
            _incoming.Value.Stamps.Write(copy.Name, stamp);
            lock (_store.LockOf(earlier?.Name ?? stamp.Name))
            {
                lock (_store.LockOf(stamp.Name))
                {
                    // If the basis has been put to use meanwhile, tasks may have written to the files that both share.
                    _ = !isStandby || _store.Stamps.Of(earlier!.Name)?.State == VolumeStamp.Types.State.Standby
                        ? _store.Install(_incoming.Value, copy.Name, ArrivingName(stamp), static () => { })
                        : throw new ApiException(409, $"the earlier standby copy of volume {stamp.Name} went away meanwhile");
                }
            }
        }
        finally
        {
            RemoveIncoming(copy);
        }
    }

    /// <summary>Renames a volume that no container uses, and returns its new name.</summary>
    public string SetAside(string name) => _store.SetAsideProtected(name, () =>
    {
        _ = _store.Find(name) ?? throw new ApiException(404, $"get {name}: no such volume");
        CheckReplaceable(name);
    });

    /// <summary>The room that a volume takes on this node.</summary>
    public long BytesOf(string name) => VolumeRoom.BytesOf(_store.Find(name) ?? throw new ApiException(404, $"get {name}: no such volume"));

    /// <summary>The room that an incoming volume of this size still needs. An archive has no use for a precopy, so that goes.</summary>
    public long Expect(string name, string identity, long bytes, bool isArchive)
    {
        VolumeRecord? reused;
        lock (_lock)
        {
            // Without a precopy, a failed move may have left a complete copy, which nothing can use.
            if (isArchive || !_precopies.ContainsKey(name))
            {
                Discard(name);
            }

            reused = _precopies.GetValueOrDefault(name);
        }

        if (!isArchive && FileSystems.HasExtentMaps(_store.Folder))
        {
            var standbys = new VolumeDisk(_store, _containers).StandbysOf(new VolumeStamp { Name = name, Identity = identity });
            reused ??= standbys.Select(_store.Find).FirstOrDefault();
        }

        return reused is null ? bytes : Math.Max(bytes - VolumeRoom.BytesOf(reused), 0);
    }

    /// <summary>Stages a copy of another volume of this node, and returns its ID. <paramref name="arrange"/> gets its folder.</summary>
    public async Task<string> CloneAsync(string source, VolumeRecord like, Action<string> arrange, CancellationToken cancellationToken)
    {
        var pipe = new Pipe();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var export = WriteAsync();
        try
        {
            var id = await StageAsync(like.Name, like, pipe.Reader.AsStream(), progress: null, cancellationToken);
            arrange((_incoming.Value.Find(id) ?? throw Superseded(like.Name)).Path);
            return id;
        }
        finally
        {
            await ending.CancelAsync();
            await export;
        }

        async Task WriteAsync()
        {
            try
            {
                await ExportAsync(source, isLive: false, () => Task.FromResult(pipe.Writer.AsStream()), ending.Token);
                await pipe.Writer.CompleteAsync();
            }
            catch (Exception failure)
            {
                // The reader throws it.
                await pipe.Writer.CompleteAsync(failure);
            }
        }
    }

    /// <summary>Long names are cut, so the hash keeps the volumes of one move apart.</summary>
    public static string ArrivingName(VolumeStamp stamp) => stamp.Name[..Math.Min(stamp.Name.Length, 200)]
        + (stamp.State == VolumeStamp.Types.State.Standby ? ".standby-" : ".arriving-")
        + $"{XxHash32.HashToUInt32(Encoding.UTF8.GetBytes($"{stamp.Name} {stamp.Id}")):x8}";

    private static ApiException Superseded(string name) =>
        new(409, $"the copy of volume {name} was discarded by a newer transfer or a restart of the daemon: try again");

    private static void CheckName(string name)
    {
        if (!VolumeUse.IsName(name))
        {
            throw new ApiException(400, "a volume's name has 2 to 255 letters, digits and _.- and starts with a letter or digit");
        }
    }

    private static void CheckOwnFolder(string name, IReadOnlyDictionary<string, string> options)
    {
        if (VolumeUse.PreventCopying(options))
        {
            throw new ApiException(400, $"volume {name} has driver options: only volumes in the daemon's own folder are copied");
        }
    }

    /// <summary>What an earlier daemon was receiving is incomplete, and its source still has the data.</summary>
    private VolumeStore OpenIncoming()
    {
        var incoming = _store.OpenIncoming();
        var restored = new RestoredCopies(_store, incoming);
        incoming.List().Where(copy => !restored.IsAwaited(copy.Name)).ToList().ForEach(leftover => incoming.Remove(leftover.Name));
        return incoming;
    }

    /// <summary>The newest standby copy, or else an old copy. Tasks may have changed that, so it is no basis for a patch.</summary>
    private (VolumeRecord? Copy, bool IsStandby) BasisOf(VolumeStamp stamp, CopyReceiver receiver)
    {
        if (new VolumeDisk(_store, _containers).StandbysOf(stamp) is [var newest, ..] && _store.Find(newest) is { } standby)
        {
            return (standby, true);
        }

        var isRelated = _store.IsOld(stamp.Name) && _store.Stamps.Of(stamp.Name)?.Identity == stamp.Identity;
        var old = isRelated && receiver.Method != TransferMethod.Patch ? _store.Find(stamp.Name) : null;
        return (old is null || VolumeUse.PreventCopying(old.Options) ? null : old, false);
    }

    private VolumeRecord? LastSetAside(string name) => _store.List().LastOrDefault(one => SetAsideNames.OriginalOf(one.Name) == name);

    private VolumeRecord CreateIncoming(VolumeRecord like)
    {
        lock (_lock)
        {
            return _incoming.Value.Create(Identifiers.New(), like.Labels, like.Options);
        }
    }

    private void RemoveIncoming(VolumeRecord? copy)
    {
        if (copy is not null)
        {
            FileSystems.Remove(copy.Path);
            _incoming.Value.Remove(copy.Name);
        }
    }

    private void Keep(string name, VolumeRecord copy, bool isFinal)
    {
        lock (_lock)
        {
            Discard(name);
            if (isFinal)
            {
                _staged[name] = (copy.Name, true);
                return;
            }

            // A record of its own, by which the timer tells whether the move has come back since.
            _ = ExpireAsync(name, _precopies[name] = copy with { });
        }
    }

    /// <summary>Deletes what earlier transfers have left of a volume. The caller holds the lock.</summary>
    private void Discard(string name)
    {
        if (_staged.Remove(name, out var earlier) && earlier.IsComplete)
        {
            _incoming.Value.Remove(earlier.Id);
        }

        _precopies.Remove(name, out var precopy);
        RemoveIncoming(precopy);
    }

    /// <summary>Deletes the precopy of a move that was given up. If that fails, the daemon's next start does it.</summary>
    private async Task ExpireAsync(string name, VolumeRecord precopy)
    {
        // The move may be busy with another volume of its group.
        do
        {
            await Task.Delay(s_precopyLifetime);
        }
        while (Volatile.Read(ref _receiving) > 0);

        lock (_lock)
        {
            if (ReferenceEquals(_precopies.GetValueOrDefault(name), precopy) && _precopies.Remove(name))
            {
                RemoveIncoming(precopy);
            }
        }
    }

    private void CheckReplaceable(string name)
    {
        CheckOwnFolder(name, _store.Find(name)?.Options ?? new Dictionary<string, string>());
        CheckUnused(name, "stop it first");
    }

    private void CheckUnused(string name, string remedy)
    {
        if (_containers.List().FirstOrDefault(one => one.IsRunning && one.MountPoints.Any(mount => mount.Volume == name)) is { } user)
        {
            throw new ApiException(409, $"volume {name} is in use by the container {user.Name}: {remedy}");
        }

        if (_store.Users.IsHeld(name))
        {
            throw new ApiException(409, $"volume {name} is in use by a container that is starting or stopping: {remedy}");
        }
    }
}
