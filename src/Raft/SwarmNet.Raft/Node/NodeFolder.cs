using Microsoft.Extensions.Logging.Abstractions;

namespace SwarmNet.Raft;

/// <summary>A node's folder while it is open: locked, and read.</summary>
internal sealed class NodeFolder : IDisposable
{
    private readonly FileStream _lock;

    private NodeFolder(FileStream folderLock, RecoveredState state) => (_lock, State) = (folderLock, state);

    public RecoveredState State { get; }

    public static NodeFolder Open(RaftNodeOptions options)
    {
        options.Files.CreateFolder(options.Directory);
        FileStream folderLock = LockFolder(options.Directory);
        try
        {
            return new NodeFolder(folderLock, Recover(options));
        }
        catch
        {
            folderLock.Dispose();
            throw;
        }
    }

    /// <summary>The id of the node that a folder belongs to; 0 = it holds no state.</summary>
    /// <exception cref="RaftDamagedException">No snapshot says it.</exception>
    public static ulong OwnerOf(RaftOptions options) => SnapshotStore.OwnerOf(Path.Combine(options.Directory, "snapshots"), options.Files);

    /// <summary>Reads a folder, repairs what a crash cut off, and begins anew where there is no state.</summary>
    public static RecoveredState Recover(RaftNodeOptions options)
    {
        string logFolder = Path.Combine(options.Directory, "log");
        string snapshotFolder = Path.Combine(options.Directory, "snapshots");
        PayloadTransforms transforms = new(options.DataKeys);
        SnapshotStore snapshots = new(snapshotFolder, options.OwnerId, transforms, options.Files) { OldSnapshots = options.OldSnapshots };
        snapshots.Prepare();
        List<string> damaged = [];
        SnapshotHeader? snapshot = snapshots.FindNewest(damaged);
        foreach (string path in damaged)
        {
            NodeLog.DamagedSnapshot(options.Logger ?? NullLogger.Instance, options.NodeId, path);
        }

        snapshot ??= First(options, snapshots, logFolder);
        WriteAheadLogOptions logOptions = new()
        {
            Folder = logFolder,
            NodeId = options.OwnerId,
            SegmentBytes = options.SegmentBytes,
            Transforms = transforms,
            Files = options.Files,
        };
        WriteAheadLog log = WriteAheadLog.Open(logOptions, snapshot.Index, snapshot.Term, out LogContents contents);
        if (contents.TruncatedBytes > 0)
        {
            NodeLog.TornTail(options.Logger ?? NullLogger.Instance, options.NodeId, contents.TruncatedBytes);
        }

        // A stop right after a snapshot leaves what it made needless.
        log.Compact(snapshots.OldestIndex);
        return new RecoveredState(snapshots, snapshot, log, options.ForceNewCluster ? ForceNewCluster(options, log, snapshot, contents) : contents, transforms);
    }

    public void Dispose()
    {
        State.Log.Dispose();
        State.Transforms.Dispose();
        _lock.Dispose();
    }

    private static FileStream LockFolder(string folder)
    {
        string path = Path.Combine(folder, "lock");
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException exception) when (HostSystem.IsLocked(exception))
        {
            throw new RaftStorageException($"{folder} is in use by another Raft node; stop it first, or choose another folder.", folder, exception);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new RaftStorageException($"{folder} cannot be written: {exception.Message}", folder, exception);
        }
    }

    // Nothing is cut off: what is not known to be committed may have been acknowledged by a majority that is gone.
    private static LogContents ForceNewCluster(RaftNodeOptions options, WriteAheadLog log, SnapshotHeader snapshot, LogContents contents)
    {
        try
        {
            options.Member?.Save(options);
            ulong term = contents.HardState.Term + 1;
            ulong index = Math.Max(snapshot.Index, contents.Entries.Count > 0 ? contents.Entries[^1].Index : 0) + 1;
            HardState hardState = new(term, options.NodeId, contents.HardState.Commit);
            LogEntry entry = new(term, index, EntryType.Membership, new RaftMembership([options.NodeId]).ToBytes());
            log.Append(hardState, [entry]);
            NodeLog.Forced(options.Logger ?? NullLogger.Instance, options.NodeId, index);
            return contents with { HardState = hardState, Entries = [.. contents.Entries, entry] };
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    // The first configuration is a snapshot of nothing at index 0, the same at every first voter; of a node that joins it is empty.
    private static SnapshotHeader First(RaftNodeOptions options, SnapshotStore snapshots, string logFolder)
    {
        if (options.Files.List(logFolder, "").Length > 0)
        {
            throw new RaftDamagedException(
                $"{options.Directory} has a log but no snapshot, not even the first one; {RaftDamagedException.Remedy}", options.Directory);
        }

        if (options.ForceNewCluster || options.Bootstrap == options.Join)
        {
            throw new RaftStorageException(
                $"{options.Directory} holds no Raft state; open it with Bootstrap to start a new cluster there, or with Join to be taken into one"
                + $"{(options.ForceNewCluster ? ", without ForceNewCluster" : options.Join ? ", not with both" : "")}.", options.Directory);
        }

        RaftMembership membership = options.Join ? RaftMembership.Empty
            : new RaftMembership(options.Voters.Count == 0 ? [options.NodeId] : options.Voters);
        return snapshots.Save(0, 0, membership, static _ => { });
    }
}
