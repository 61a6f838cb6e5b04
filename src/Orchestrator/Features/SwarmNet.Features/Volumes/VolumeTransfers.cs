using System.IO.Hashing;
using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// A node's end of moves, exports, imports and standby copies. An incoming volume is staged under an ID, and gets its name afterwards.
/// Staging a volume again discards the earlier copy, so a deposed leader cannot install an outdated one.
/// </summary>
internal sealed class VolumeTransfers
{
    private readonly VolumeStore _store;
    private readonly IContainerEngine _containers;
    private readonly Lazy<VolumeStore> _incoming;
    private readonly Lock _lock = new();

    // The ID of each volume's latest copy, and whether that copy is complete.
    private readonly Dictionary<string, (string Id, bool IsComplete)> _staged = new(StringComparer.Ordinal);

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
        if (!VolumeUse.IsName(name))
        {
            throw new ApiException(400, "a volume's name has 2 to 255 letters, digits and _.- and starts with a letter or digit");
        }

        var (id, none, model) = (Identifiers.New(), new Dictionary<string, string>(), like ?? _store.Find(name));
        CheckOwnFolder(name, model?.Options ?? none);
        CheckReplaceable(name);
        VolumeRecord copy;
        lock (_lock)
        {
            if (_staged.Remove(name, out var earlier) && earlier.IsComplete)
            {
                _incoming.Value.Remove(earlier.Id);
            }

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
                throw Superseded(name);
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

    /// <summary>Receives the differences from the newest standby copy, and keeps the result beside it if it has the digest.</summary>
    public async Task KeepStandbyAsync(
        VolumeStamp stamp, VolumeRecord like, string digest, bool isThorough, RsyncPeer peer, CancellationToken cancellationToken)
    {
        CheckOwnFolder(stamp.Name, like.Options);
        var (id, basis) = (Identifiers.New(), new VolumeDisk(_store, _containers).StandbysOf(stamp).FirstOrDefault());
        string folder;
        lock (_lock)
        {
            folder = _incoming.Value.Create(id, like.Labels, like.Options).Path;
        }

        try
        {
            await Rsync.ReceiveAsync(folder, basis is null ? null : _store.Find(basis)?.Path, isThorough, peer, cancellationToken);
            if (await Task.Run(() => VerifiedCopy.DigestOf(folder, cancellationToken), CancellationToken.None) != digest)
            {
                throw new CopyException($"the copy of volume {stamp.Name} differs from its snapshot", CopyFault.Differs);
            }

            DurableFile.SyncTree(folder);
            _incoming.Value.Stamps.Write(id, stamp);
            lock (_store.LockOf(stamp.Name))
            {
                // If the basis has been put to use meanwhile, tasks may have written to the files that both share.
                _ = basis is null || _store.Stamps.Of(basis)?.State == VolumeStamp.Types.State.Standby
                    ? _store.Install(_incoming.Value, id, ArrivingName(stamp), static () => { })
                    : throw new ApiException(409, $"the earlier standby copy of volume {stamp.Name} went away meanwhile");
            }
        }
        finally
        {
            _incoming.Value.Remove(id);
        }
    }

    /// <summary>Whether a volume is a superseded or released copy.</summary>
    public static bool IsOld(VolumeStore store, string name) =>
        store.Stamps.Of(name)?.State is VolumeStamp.Types.State.Superseded or VolumeStamp.Types.State.Released;

    /// <summary>Long names are cut, so the hash keeps the volumes of one move apart.</summary>
    public static string ArrivingName(VolumeStamp stamp) => stamp.Name[..Math.Min(stamp.Name.Length, 200)]
        + (stamp.State == VolumeStamp.Types.State.Standby ? ".standby-" : ".arriving-")
        + $"{XxHash32.HashToUInt32(Encoding.UTF8.GetBytes($"{stamp.Name} {stamp.Id}")):x8}";

    private static ApiException Superseded(string name) =>
        new(409, $"the copy of volume {name} was discarded by a newer transfer or a restart of the daemon: try again");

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
        incoming.List().ToList().ForEach(leftover => incoming.Remove(leftover.Name));
        return incoming;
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
