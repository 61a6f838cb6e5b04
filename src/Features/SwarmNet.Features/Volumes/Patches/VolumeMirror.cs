using Google.Protobuf;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;
using Listing = System.Collections.Generic.Dictionary<string, SwarmNet.Features.Volumes.Copying.FileStatus>;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>
/// Keeps a snapshot of a volume up to date, and notes what it changes. A file is read only if its inode or change time is new. After any
/// failure but a cancellation, this object must be dropped. A new one trusts nothing on the disk, so a crash needs no recovery.
/// </summary>
/// <param name="source">The volume's data.</param>
/// <param name="folder">A folder on the same file system that nothing else uses.</param>
/// <param name="margin">A file that changed this shortly before a pass could change again without a new change time.</param>
internal sealed class VolumeMirror(string source, string folder, TimeSpan margin)
{
    // The clock of change times advances at least this often.
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(10);

    private readonly List<(string Path, string Earlier)> _cloned = [];
    private ChangeSet _changes = new();
    private bool _isListed;
    private bool _hasNestedSubvolumes;
    private long _settledNs;
    private OpenWriters _writers = new();

    public string Data => Path.Combine(folder, "data");

    /// <summary>What the snapshot has, with the status that each original had. The change time is 0 if it must be compared again.</summary>
    public Listing Entries { get; private set; } = [];

    public SnapshotMethod Method { get; private set; }

    /// <summary>The size of the files that the last <see cref="Capture"/> had to compare or clone.</summary>
    public long CapturedBytes { get; private set; }

    private string Next => Path.Combine(folder, "next");

    private string Aside => Path.Combine(folder, "aside");

    private static long NowNs => (DateTime.UtcNow - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>Comes first for each snapshot.</summary>
    public void Prepare()
    {
        CompareClones(CancellationToken.None);
        FileSystems.Remove(Next);

        // A snapshot of a subvolume lacks what is mounted in it.
        var isWhole = FileSystems.IsSubvolume(source) && !_hasNestedSubvolumes
            && !MountTable.List().Any(mount => mount.MountPoint.StartsWith(source + "/", StringComparison.Ordinal));
        var mayClone = Method != SnapshotMethod.Compare || FileSystems.HasExtentMaps(source);
        Method = isWhole ? SnapshotMethod.Subvolume : mayClone ? SnapshotMethod.Reflink : SnapshotMethod.Compare;
        _settledNs = 0;

        // No hard link leads into a subvolume, or out of it.
        if (!isWhole && FileSystems.IsSubvolume(Data))
        {
            FileSystems.Remove(Data);
        }

        if (!_isListed || !StoredPath.IsFolder(Data))
        {
            Entries.Keys.ToList().ForEach(path => _changes.Add(path, [ByteRange.Whole]));
            Entries = FileListing.Of(Directory.CreateDirectory(Data).FullName, isLive: false);
            Entries.Keys.ToList().ForEach(Doubt);
            _isListed = true;
        }
    }

    /// <summary>Does what it can while the volume is in use.</summary>
    public void CatchUp(CancellationToken cancellationToken)
    {
        _settledNs = FileSystems.IsInMemory(source) ? 0 : NowNs - (margin.Ticks * TimeSpan.NanosecondsPerTick);
        _writers = OpenWriters.Find();

        // A write through a memory mapping updates the change time only if its page was clean.
        DurableFile.SyncTree(source);
        if (Method != SnapshotMethod.Subvolume)
        {
            var listing = FileListing.Of(source, isLive: true);
            CheckRoom(listing);
            Update(listing, isLive: true, cancellationToken);
            CompareClones(cancellationToken);
        }
    }

    /// <summary>About how much a <see cref="Capture"/> would have to compare now. A small file costs as much as 64 KiB.</summary>
    public long PendingBytes()
    {
        var listing = FileListing.Of(source, isLive: true);
        var (gone, changed) = Compare(listing);
        return gone.Concat(changed).Sum(path => Math.Max(listing.GetValueOrDefault(path).Size, 64 << 10));
    }

    /// <summary>Takes the rest while nothing writes to the volume. Only a subvolume needs no such pause.</summary>
    public void Capture(CancellationToken cancellationToken)
    {
        CapturedBytes = 0;
        if (Method == SnapshotMethod.Subvolume)
        {
            FileSystems.Snapshot(source, Next);
            return;
        }

        var startNs = NowNs;
        Thread.Sleep(s_tick);
        var listing = FileListing.Of(source, isLive: false);
        var endNs = NowNs;
        if (listing.FirstOrDefault(entry => entry.Value.ChangedNs > startNs && entry.Value.ChangedNs <= endNs).Key is { } changed)
        {
            throw Disturbed(changed);
        }

        Update(listing, isLive: false, cancellationToken);
    }

    /// <summary>Comes last. Returns the changes since the snapshot that was completed before.</summary>
    public ChangeSet Complete(CancellationToken cancellationToken)
    {
        if (Method == SnapshotMethod.Subvolume)
        {
            AdoptSnapshot(cancellationToken);
        }

        CompareClones(cancellationToken);
        var changes = _changes;
        _changes = new();
        return changes;
    }

    /// <summary>Has the next pass compare an entry, whatever its change time says.</summary>
    public void Doubt(string path) => Entries[path] = Entries[path] with { ChangedNs = 0 };

    /// <summary>Null if the two are equal. A file with hard links always counts as changed, because the links may have.</summary>
    private static List<ByteRange>? Differences(TreeFile? before, TreeFile after, bool mayShare, CancellationToken cancellationToken)
    {
        var areFiles = before?.Content is not null && after.Content is not null && after.Entry.SameAs.IsEmpty;
        var ranges = areFiles ? FileDifferences.Of(before!, after, mayShare, cancellationToken) : [];
        if (ranges.Count == 0 && HasSameMetadata(before, after))
        {
            return null;
        }

        return areFiles ? ranges : [ByteRange.Whole];
    }

    private static bool HasSameMetadata(TreeFile? before, TreeFile after) =>
        before is { HasHardLinks: false } && !after.HasHardLinks && before.Entry.Equals(after.Entry);

    private CopyException Disturbed(string path) => new(
        $"{source}{Wording.Plain(path)} changed during the freeze: stop what writes there from outside a container", CopyFault.Disturbed);

    /// <summary>The paths that the snapshot must lose, and those that it must compare. If it has one hard link, that has all.</summary>
    private (List<string> Gone, List<string> Changed) Compare(Listing listing)
    {
        List<string> changed = [];
        HashSet<(long, ulong)> linked = [];
        var kept = 0;
        foreach (var (path, status) in listing)
        {
            kept += Entries.TryGetValue(path, out var known) ? 1 : 0;
            if (known.ChangedNs == 0 || (known.ChangedNs, known.Id, known.Size) != (status.ChangedNs, status.Id, status.Size))
            {
                changed.Add(path);
                linked.UnionWith(status is { IsFolder: false, Links: > 1 } ? [status.Id] : []);
            }
        }

        var links = linked.Count == 0 ? [] : listing.Where(entry => linked.Contains(entry.Value.Id)).Select(entry => entry.Key);
        return (kept == Entries.Count ? [] : [.. Entries.Keys.Where(path => !listing.ContainsKey(path))], [.. changed.Union(links)]);
    }

    /// <summary>A snapshot that cannot fit must not first fill the disk under the tasks. One that may share blocks is tried.</summary>
    private void CheckRoom(Listing listing)
    {
        if (!FileSystems.HasExtentMaps(source) && !FileSystems.IsZfs(source))
        {
            VolumeArchive.CheckRoom(Data, FileListing.Bytes(listing.Values) - FileListing.Bytes(Entries.Values));
        }
    }

    private void Record(string path, FileStatus status) => Entries[path] = IsSettled(status) ? status : status with { ChangedNs = 0 };

    /// <summary>Whether any further change gives the file a new change time. A subvolume's snapshot waits for no write at all.</summary>
    private bool IsSettled(FileStatus status) => status.ChangedNs < _settledNs
        && !(Method == SnapshotMethod.Subvolume ? _writers.MayWrite(status) : _writers.MayWriteDirectly(status));

    private void Update(Listing listing, bool isLive, CancellationToken cancellationToken)
    {
        // A pass can be cancelled at any point, and must leave nothing on record that it has begun to change.
        var (gone, changed) = Compare(listing);
        gone.Concat(changed.Where(Entries.ContainsKey)).ToList().ForEach(Doubt);
        using var writer = new TreeWriter(Data);
        using ScopedTree originals = TreeFile.TreeOf(source), copies = TreeFile.TreeOf(Data);
        foreach (var path in gone)
        {
            _changes.Add(path, [ByteRange.Whole]);
            writer.Apply([new PatchMessage { Entry = new() { Path = TreeFile.Encode(path) } }], CancellationToken.None);
            Entries.Remove(path);
        }

        Dictionary<(uint, uint, ulong), ByteString> seen = [];
        HashSet<string> skipped = [];
        foreach (var path in changed)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var status = listing[path];
            using var original = skipped.Contains(path[..path.LastIndexOf('/')]) ? null : TreeFile.Open(originals, path);
            if (original is null || original.Identity.Inode != status.Id.Inode || original.IsFolder != status.IsFolder)
            {
                skipped.Add(isLive ? path : throw Disturbed(path));
                continue;
            }

            if (isLive && IsSettled(status))
            {
                original.AwaitBufferedWrite();
            }

            Entries[path] = status with { ChangedNs = 0 };
            original.FindEarlierName(seen);
            using var copy = TreeFile.Open(copies, path);
            if (!TryClone(path, original, copy, writer) && Differences(copy, original, mayShare: false, cancellationToken) is { } ranges)
            {
                _changes.Add(path, ranges);
                writer.Apply(original.Messages(ranges), cancellationToken);
            }

            // A frozen pass records nothing, because a page that is still dirty can change without a new change time.
            if (isLive)
            {
                Record(path, status);
                continue;
            }

            CapturedBytes += original.Entry.Size;
            if (FileListing.StatusOf(source + path)?.ChangedNs != status.ChangedNs)
            {
                throw Disturbed(path);
            }
        }
    }

    /// <summary>Replaces a copy by a reflink. The earlier copy is put aside, and compared when the tasks run again.</summary>
    private bool TryClone(string path, TreeFile original, TreeFile? copy, TreeWriter writer)
    {
        if (Method != SnapshotMethod.Reflink || original is not { Content: { } content, Entry: { SameAs.IsEmpty: true, Size: > 0 } })
        {
            return false;
        }

        var fresh = Path.Combine(Directory.CreateDirectory(Aside).FullName, "clone");
        using (var clone = FileNodes.Create(fresh))
        {
            Method = FileSystems.TryClone(content, clone.SafeFileHandle) ? Method : SnapshotMethod.Compare;
        }

        if (Method == SnapshotMethod.Reflink)
        {
            if (copy?.Content is not null)
            {
                _cloned.Add((path, $"/{_cloned.Count}"));
                FileNodes.Link(Data + path, Aside + _cloned[^1].Earlier);
            }

            if (!HasSameMetadata(copy, original))
            {
                _changes.Add(path, copy?.Content is null ? [ByteRange.Whole] : []);
            }

            writer.Link(fresh, path);
            writer.SetMetadata(original.Entry);
        }

        FileTree.Remove(fresh);
        return Method == SnapshotMethod.Reflink;
    }

    private void CompareClones(CancellationToken cancellationToken)
    {
        if (_cloned.Count > 0)
        {
            using ScopedTree aside = TreeFile.TreeOf(Aside), copies = TreeFile.TreeOf(Data);
            var mayShare = FileSystems.HasExtentMaps(Data);
            foreach (var (path, earlier) in _cloned)
            {
                using TreeFile before = Open(aside, earlier), after = Open(copies, path);
                if (FileDifferences.Of(before, after, mayShare, cancellationToken) is { Count: > 0 } ranges)
                {
                    _changes.Add(path, ranges);
                }
            }

            _cloned.Clear();
        }

        FileTree.Remove(Aside);
    }

    /// <summary>Compares the new snapshot of a subvolume with the one before, and puts it in that one's place.</summary>
    private void AdoptSnapshot(CancellationToken cancellationToken)
    {
        // Each snapshot is a device of its own.
        var listing = FileListing.Of(Next, isLive: false)
            .ToDictionary(one => one.Key, one => one.Value with { Id = (0, one.Value.Id.Inode) });
        if (listing.Values.Any(status => status.Id.Inode == FileSystems.NestedSubvolumeInode))
        {
            _hasNestedSubvolumes = true;
            throw new CopyException("the volume has subvolumes inside, so the next attempt copies it file by file", CopyFault.Disturbed);
        }

        var (gone, changed) = Compare(listing);
        using (ScopedTree earlier = TreeFile.TreeOf(Data), later = TreeFile.TreeOf(Next))
        {
            Dictionary<(uint, uint, ulong), ByteString> seen = [];
            foreach (var path in changed)
            {
                cancellationToken.ThrowIfCancellationRequested();
                using TreeFile? before = TreeFile.Open(earlier, path), after = Open(later, path);
                after.FindEarlierName(seen);
                if (Differences(before, after, mayShare: true, cancellationToken) is { } ranges)
                {
                    _changes.Add(path, ranges);
                }
            }
        }

        FileSystems.Remove(Data);
        Directory.Move(Next, Data);
        changed.ForEach(path => Record(path, listing[path]));
        foreach (var path in gone)
        {
            _changes.Add(path, [ByteRange.Whole]);
            Entries.Remove(path);
        }
    }

    private TreeFile Open(ScopedTree tree, string path) =>
        TreeFile.Open(tree, path) ?? throw new CopyException($"the snapshot in {folder} has lost {Wording.Plain(path)}");
}
