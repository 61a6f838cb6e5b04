using SwarmNet.Engine;
using SwarmNet.Linux;

namespace SwarmNet.Features.FileSets;

/// <summary>
/// The file sets on one node, each as <c>ID/archive</c> and unpacked as <c>ID/content</c>. They may hold keys, so they are apart from the
/// images, and only an admin can read them. A set is there whole and verified, or not at all. Thread-safe.
/// </summary>
internal sealed class FileSetStore(string folder, TimeProvider time)
{
    /// <summary>Half of what a node may offer. The other half is for images.</summary>
    public const int MaxSets = ImageSharing.MaxOffers / 2;

    /// <summary>How long a set stays that nothing needs. A client uploads its files before the deployment names them.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(15);

    private const string IncomingPrefix = "incoming-";
    private const long MaxReserveBytes = 1L << 30;

    private readonly Lock _lock = new();
    private readonly HashSet<string> _incoming = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a set from another node for the task with that ID. A manager needs no task.</summary>
    public Func<FileSet, string, CancellationToken, Task>? Fetch { get; set; }

    /// <summary>What the leader wants kept, as <see cref="ImageSharing.KeyOfId"/>. Nothing is collected while it is null.</summary>
    public IReadOnlySet<ulong>? KeptKeys { get; set; }

    /// <summary>Completes when <see cref="Ids"/> may have changed.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    public List<string> Ids() => [.. Names().Select(name => FileSet.IdPrefix + name).Where(FileSet.IsId)];

    /// <summary>Whether the set is here. It then stays for at least <see cref="Grace"/>.</summary>
    public bool Has(FileSet files)
    {
        lock (_lock)
        {
            if (!StoredPath.IsFolder(FolderOf(files.Id)))
            {
                return false;
            }

            Directory.SetLastWriteTimeUtc(FolderOf(files.Id), time.GetUtcNow().UtcDateTime);
            return true;
        }
    }

    public string ContentOf(FileSet files) => Path.Combine(FolderOf(files.Id), "content");

    public FileManifest ManifestOf(FileSet files)
    {
        using var archive = Open(files.Id);
        return FileSetArchive.ReadManifest(archive, files.Digest);
    }

    /// <exception cref="IOException">It is not here.</exception>
    public Stream Open(string id) =>
        FileSet.IsId(id) ? File.OpenRead(Path.Combine(FolderOf(id), "archive")) : throw new IOException("that is no ID of files");

    /// <summary>Returns when the set is on disk.</summary>
    /// <exception cref="InvalidDataException">The archive is not that of the set.</exception>
    /// <exception cref="IOException">It does not fit, or ends early.</exception>
    public Task AddAsync(FileSet files, IAsyncEnumerable<ReadOnlyMemory<byte>> archive, CancellationToken cancellationToken) =>
        AddAsync(files, basis: null, archive, cancellationToken);

    /// <summary>Adds a set whose archive leaves out files that <paramref name="basis"/> has. That set must be here.</summary>
    public async Task AddAsync(
        FileSet files, FileSet? basis, IAsyncEnumerable<ReadOnlyMemory<byte>> archive, CancellationToken cancellationToken)
    {
        var incoming = Begin(files);
        try
        {
            using var sync = new TreeSync(incoming);
            await using (var file = File.Create(Path.Combine(incoming, "archive")))
            {
                await foreach (var chunk in archive.WithCancellation(cancellationToken))
                {
                    if (file.Position + chunk.Length > files.SizeBytes)
                    {
                        throw new InvalidDataException($"the archive has more than the {files.SizeBytes} bytes that were announced");
                    }

                    await file.WriteAsync(chunk, cancellationToken);
                }
            }

            await Task.Run(() => Install(files, basis, incoming, sync), CancellationToken.None);
        }
        finally
        {
            FileTree.Remove(incoming);
            lock (_lock)
            {
                _incoming.Remove(incoming);
            }
        }
    }

    /// <summary>Removes the sets that nothing has needed for <see cref="Grace"/>, and what a crash has left.</summary>
    /// <param name="mounted">The sources of the containers' mounts.</param>
    public void Collect(IReadOnlySet<string> mounted)
    {
        List<string> unused = [];
        lock (_lock)
        {
            foreach (var id in Ids().Where(id => IsUnused(id, mounted)))
            {
                // Renamed first, so that a crash leaves no half of it under its ID.
                Directory.Move(FolderOf(id), NewIncoming());
                Announce();
            }

            unused.AddRange(Names().Where(name => name.StartsWith(IncomingPrefix, StringComparison.Ordinal))
                .Select(name => Path.Combine(folder, name)).Except(_incoming));
        }

        if (unused.Count > 0)
        {
            DurableFile.SyncFolder(folder);
            unused.ForEach(FileTree.Remove);
        }
    }

    /// <summary>The files of Compose projects on a node. Null if a Docker Engine runs the containers.</summary>
    public static FileSetStore? Of(NodeHost host) => host.Images is null ? null
        : host.Shared.Get(() => new FileSetStore(Path.Combine(host.SwarmState, "project-files"), TimeProvider.System));

    private bool IsUnused(string id, IReadOnlySet<string> mounted) =>
        KeptKeys?.Contains(ImageSharing.KeyOfId(id)) == false && !mounted.Contains(Path.Combine(FolderOf(id), "content"))
        && time.GetUtcNow() - Directory.GetLastWriteTimeUtc(FolderOf(id)) >= Grace;

    private string Begin(FileSet files)
    {
        if (files.SizeBytes > FileSetArchive.MaxBytes)
        {
            throw new InvalidDataException($"the files of one mount may have at most {Wording.Bytes(FileManifests.MaxContentBytes)}");
        }

        lock (_lock)
        {
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            if (Names().Count >= MaxSets)
            {
                throw new IOException($"the node has {MaxSets} versions of projects' files, which is the limit: remove unused stacks");
            }

            CheckRoom(2 * files.SizeBytes);
            var incoming = Directory.CreateDirectory(NewIncoming()).FullName;
            _incoming.Add(incoming);
            return incoming;
        }
    }

    /// <summary>Only the regular files of the set's manifest are lent, so no link in it is followed.</summary>
    private Func<FileEntry, string> LenderOf(FileSet basis)
    {
        var entries = ManifestOf(basis).Entries.ToDictionary(entry => entry.Path);
        return entry => FileManifests.HaveSameContent(entry, entries.GetValueOrDefault(entry.Path))
            ? Path.Join(ContentOf(basis), entry.Path)
            : throw new InvalidDataException($"the earlier files do not have ./{Wording.Plain(entry.Path)}");
    }

    private void Install(FileSet files, FileSet? basis, string incoming, TreeSync sync)
    {
        using (var archive = File.Open(Path.Combine(incoming, "archive"), FileMode.Open))
        {
            var manifest = FileSetArchive.ReadManifest(archive, files.Digest);
            if (basis is not null && FileSetArchive.SizeOf(manifest) != files.SizeBytes)
            {
                throw new InvalidDataException($"the files do not have the {files.SizeBytes} bytes that were announced");
            }

            CheckRoom(files.SizeBytes + (manifest.Entries.Count * 4096L));
            var content = Path.Combine(incoming, "content");
            FileSetUnpacker.Unpack(archive, manifest, content, basis is null ? null : LenderOf(basis));
            if (basis is not null)
            {
                // Other nodes get the whole archive.
                archive.SetLength(0);
                FileSetArchive.Write(manifest, content, archive);
            }
        }

        sync.Flush();
        lock (_lock)
        {
            if (!Has(files))
            {
                Directory.Move(incoming, FolderOf(files.Id));
                Has(files);
                Announce();
            }
        }

        DurableFile.SyncFolder(folder);
    }

    /// <summary>A client chooses the size. It must leave 5 % of the file system, or 1 GiB, to the daemon and its tasks.</summary>
    private void CheckRoom(long bytes)
    {
        var disk = DiskSpace.Of(folder);
        var reserve = Math.Min(disk.TotalBytes / 20, MaxReserveBytes);
        if (disk.AvailableBytes - bytes < reserve)
        {
            throw new IOException($"the files would leave the node less than {Wording.Bytes(reserve)} of free space: free some there");
        }
    }

    private void Announce() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private IReadOnlyList<string> Names() => StoredPath.IsFolder(folder) ? FileNodes.List(folder) : [];

    private string NewIncoming() => Path.Combine(folder, IncomingPrefix + Identifiers.New());

    private string FolderOf(string id) => Path.Combine(folder, id[FileSet.IdPrefix.Length..]);
}
