using System.Globalization;

namespace SwarmNet.Raft;

/// <summary>
/// Snapshot files, whole or absent: written aside, synced, renamed, the folder synced. Older ones are kept, so that a damaged file is not the end.
/// Any thread may call it; several snapshots may be on their way in at once.
/// </summary>
internal sealed class SnapshotStore(string folder, ulong nodeId, PayloadTransforms transforms, IFileSystem files)
{
    private const string Suffix = ".snap";

    // Held while the set of files changes.
    private readonly Lock _lock = new();
    private readonly List<string> _damaged = [];
    private int _oldSnapshots = 1;
    private int _begun;
    private volatile RaftException? _writtenLate;

    /// <summary>The index that the log may be cut at: that of the oldest snapshot kept; 0 = none.</summary>
    public ulong OldestIndex { get; private set; }

    /// <summary>How many stay beside the newest; at least 1. The next one that is written removes what is too many.</summary>
    public int OldSnapshots
    {
        get => Volatile.Read(ref _oldSnapshots);
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 1);
            Volatile.Write(ref _oldSnapshots, value);
        }
    }

    /// <summary>The id of the node whose snapshots are in a folder; 0 = there are none.</summary>
    /// <exception cref="RaftDamagedException">There are snapshots, but none has a sound header.</exception>
    public static ulong OwnerOf(string folder, IFileSystem files)
    {
        string[] paths = files.List(folder, Suffix);
        foreach (string path in paths)
        {
            using Stream file = files.OpenRead(path);
            if (SnapshotHeader.TryRead(file, path, out _) is { } header)
            {
                return header.NodeId;
            }
        }

        return paths.Length == 0 ? 0ul : throw NoneIsSound(folder, paths.Length);
    }

    /// <summary>What to throw for a failed write.</summary>
    public static RaftException Unwritten(string path, Exception cause) => cause is IOException failure && HostSystem.IsDiskFull(failure)
        ? new RaftDiskFullException(path, cause) : new RaftStorageException($"The snapshot {path} could not be written: {cause.Message}", path, cause);

    /// <summary>Makes the folder, and removes what a crash left of a snapshot that was being written.</summary>
    public void Prepare()
    {
        files.CreateFolder(folder);
        foreach (string leftover in files.List(folder, ".tmp"))
        {
            files.Delete(leftover);
        }
    }

    /// <summary>Writes a snapshot of what <paramref name="writeTo"/> writes.</summary>
    /// <exception cref="RaftDiskFullException">The disk is full; nothing was written.</exception>
    public SnapshotHeader Save(ulong index, ulong term, RaftMembership membership, Action<Stream> writeTo)
    {
        using SnapshotReader saved = Write(index, term, membership, writeTo);
        return saved.Header;
    }

    /// <summary>Begins a file aside, for <see cref="Commit"/> or <see cref="Discard"/>.</summary>
    public SnapshotWriter Begin(ulong index, ulong term, RaftMembership membership)
    {
        string path = string.Create(CultureInfo.InvariantCulture, $"{PathOf(index)}.{Interlocked.Increment(ref _begun)}.tmp");
        IPayloadTransform transform = transforms.Current;
        try
        {
            return new SnapshotWriter(files.Create(path), path, new SnapshotHeader(transform.Id, nodeId, index, term, membership, 0), transform);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Unwritten(path, exception);
        }
    }

    /// <summary>Makes it one of the snapshots, durably, and opens it: the next one may remove its name.</summary>
    /// <exception cref="RaftDiskFullException">The disk is full; it can be called again.</exception>
    public SnapshotReader Commit(SnapshotWriter writer)
    {
        writer.Finish();
        SnapshotHeader header = writer.Header;
        string path = PathOf(header.Index);
        lock (_lock)
        {
            ThrowIfWrittenLate();
            try
            {
                if (writer.Transform.Id == transforms.Current.Id)
                {
                    files.Move(writer.Path, path);
                    writer.Dispose();
                    files.SyncFolder(folder);
                    _damaged.Remove(path);
                    SnapshotReader committed = Open(path);
                    Prune();
                    return committed;
                }

                // The key has changed since it was begun, and the older one may be forgotten already.
                using SnapshotReader older = new(files.OpenRead(writer.Path), writer.Path, header, writer.Transform);
                SnapshotReader rewritten = Write(header.Index, header.Term, header.Membership, older.CopyTo);
                Discard(writer);
                return rewritten;
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                throw Unwritten(path, exception);
            }
        }
    }

    /// <summary>Throws once a snapshot has turned out to be incomplete. The next one would let the log go that has its entries.</summary>
    public void ThrowIfWrittenLate()
    {
        if (_writtenLate is { } late)
        {
            throw late;
        }
    }

    public void Discard(SnapshotWriter writer)
    {
        writer.Dispose();
        try
        {
            files.Delete(writer.Path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The next start removes it.
        }
    }

    /// <summary>Opens the snapshot of an entry.</summary>
    /// <exception cref="FileNotFoundException">Newer ones have replaced it.</exception>
    /// <exception cref="RaftDamagedException">Its header fails its check.</exception>
    /// <exception cref="RaftStorageException">It is of another version or node, or its key is missing.</exception>
    public SnapshotReader Open(ulong index)
    {
        // Or its key could be forgotten between the file's opening and the look for that.
        lock (_lock)
        {
            return Open(PathOf(index));
        }
    }

    /// <summary>The newest sound snapshot; null when there is no file. Paths of damaged ones are added to <paramref name="damaged"/>.</summary>
    /// <exception cref="RaftDamagedException">There are snapshots, but none is sound.</exception>
    /// <exception cref="RaftStorageException">One is of another version or node, or its key is missing.</exception>
    public SnapshotHeader? FindNewest(List<string> damaged)
    {
        lock (_lock)
        {
            List<string> paths = NewestFirst();
            foreach (string path in paths)
            {
                if (Verify(path) is { } snapshot)
                {
                    OldestIndex = IndexOf(paths[^1]);
                    _damaged.AddRange(damaged);
                    return snapshot;
                }

                damaged.Add(path);
            }

            return paths.Count == 0 ? null : throw NoneIsSound(folder, paths.Count);
        }
    }

    /// <summary>Says that a snapshot has failed its check: it is no reserve, and goes with the next one.</summary>
    public void NoteDamaged(ulong index)
    {
        lock (_lock)
        {
            if (!_damaged.Contains(PathOf(index)))
            {
                _damaged.Add(PathOf(index));
            }
        }
    }

    /// <summary>
    /// Leaves nothing but the newest snapshot, written with the current key; nothing changes when all are, and the log with them.
    /// </summary>
    /// <param name="index">What it must have at least: the last entry in the log with an older key.</param>
    /// <exception cref="RaftDiskFullException">The disk is full; nothing was changed.</exception>
    /// <exception cref="RaftStorageException">What is written cannot be read back; nothing was removed.</exception>
    public void DropOlderKeys(ulong index)
    {
        lock (_lock)
        {
            List<string> paths = NewestFirst();
            if (OldestIndex >= index && paths.TrueForAll(IsOfCurrentKey))
            {
                return;
            }

            // Read, and read back, before anything goes.
            string kept = paths.Find(path => Verify(path)?.Index >= index) ?? throw SnapshotReader.Damaged(paths[0], null);
            if (!IsOfCurrentKey(kept))
            {
                using SnapshotReader older = Open(kept);
                Save(older.Header.Index, older.Header.Term, older.Header.Membership, older.CopyTo);
                _ = Verify(kept) ?? throw SnapshotReader.Damaged(kept, null);
            }

            foreach (string path in paths.Where(path => path != kept))
            {
                files.Delete(path);
            }

            files.SyncFolder(folder);
            OldestIndex = IndexOf(kept);
        }
    }

    private static RaftDamagedException NoneIsSound(string folder, int count) => new(
        $"None of the {count} snapshots in {folder} passes its check, so the node does not start; "
        + RaftDamagedException.Remedy, folder);

    private static ulong IndexOf(string path) =>
        ulong.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong index) ? index : 0;

    private string PathOf(ulong index) => Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"{index:x16}{Suffix}"));

    private List<string> NewestFirst()
    {
        List<string> paths = [.. files.List(folder, Suffix)];
        paths.Reverse();
        return paths;
    }

    private void Prune()
    {
        // One that is damaged is no reserve: what is whole takes its place.
        _damaged.ForEach(files.Delete);
        _damaged.Clear();
        List<string> paths = NewestFirst();
        int last = Math.Min(OldSnapshots, paths.Count - 1);
        for (int i = last + 1; i < paths.Count; i++)
        {
            files.Delete(paths[i]);
        }

        OldestIndex = IndexOf(paths[last]);
    }

    private SnapshotReader Write(ulong index, ulong term, RaftMembership membership, Action<Stream> writeTo)
    {
        SnapshotWriter writer = Begin(index, term, membership);
        try
        {
            using SnapshotOutput output = new(writer.Append, late => Withdraw(index, late));
            output.Fill(writeTo);
            return Commit(writer);
        }
        catch
        {
            Discard(writer);
            throw;
        }
    }

    /// <summary>
    /// Sets an incomplete snapshot aside. The next start takes the one before it and the log, or else refuses the folder.
    /// </summary>
    private void Withdraw(ulong index, RaftException reason)
    {
        lock (_lock)
        {
            _writtenLate = reason;
            if (NewestFirst().Contains(PathOf(index)))
            {
                files.Move(PathOf(index), PathOf(index) + ".incomplete");
                files.SyncFolder(folder);
            }
        }
    }

    private bool IsOfCurrentKey(string path)
    {
        using Stream file = files.OpenRead(path);
        return SnapshotHeader.TryRead(file, path, out _)?.TransformId == transforms.Current.Id;
    }

    private SnapshotReader Open(string path)
    {
        Stream file = files.OpenRead(path);
        try
        {
            SnapshotHeader header = SnapshotHeader.TryRead(file, path, out ReadOnlyMemory<byte>? whole) ?? throw SnapshotReader.Damaged(path, 0);
            return header.NodeId == nodeId ? new SnapshotReader(file, path, header, transforms.Find(header.TransformId, path), whole)
                : throw new RaftStorageException($"{path} belongs to Raft node {header.NodeId:x}, not {nodeId:x}; give every node its own folder.", path);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    // Null: it is damaged.
    private SnapshotHeader? Verify(string path)
    {
        try
        {
            using SnapshotReader reader = Open(path);
            reader.Verify();
            return reader.Header;
        }
        catch (RaftDamagedException)
        {
            return null;
        }
    }
}
