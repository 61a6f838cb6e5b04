using System.Globalization;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Unpacked layers, each once, under <c>layers/</c>: one folder per digest of the uncompressed archive. A folder appears whole
/// or not at all. Folder names are 20 digits of the digest, so that the longest image's overlay options fit one page. Two layers
/// with such a name can be made on purpose, so the file beside the folder has the whole digest, and only that one counts.
/// </summary>
internal sealed class LayerStore
{
    public const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private const int NameLength = 20;
    private const string Incoming = ".incoming-";
    private const string SizeSuffix = ".size";
    private const string RecordSuffix = ".record";
    private const string BlobsSuffix = ".blobs";
    private const string ImpliedSuffix = ".implied";
    private const int MostBlobs = 16;

    private readonly Lock _placing = new();

    public LayerStore(string folder)
    {
        Folder = folder;
        Directory.CreateDirectory(folder, OwnerOnly);
    }

    /// <summary>Where the layers' folders are.</summary>
    public string Folder { get; }

    /// <summary>Throws if this process may not add layers.</summary>
    public Action? RequireOwnership { get; init; }

    /// <summary>The folder's name of a layer.</summary>
    public static string Name(string diffId) => diffId["sha256:".Length..][..NameLength];

    /// <summary>Deletes what an interrupted process was unpacking.</summary>
    public void RemoveIncoming() => Array.ForEach(Directory.GetFileSystemEntries(Folder, Incoming + "*"), FileTree.Remove);

    public bool Contains(string diffId) => Read(diffId).DiffId == diffId;

    public string PathOf(string diffId) => Path.Combine(Folder, Name(diffId));

    /// <summary>Bytes of the layer's files.</summary>
    public long SizeBytes(string diffId) => Read(diffId).Bytes;

    /// <summary>
    /// Gives the folders of earlier versions, which noted no digest, to the layers that the store's images name. Where two layers
    /// claim one folder nobody knows whose it is, and neither gets it.
    /// </summary>
    public void Adopt(IEnumerable<string> diffIds)
    {
        foreach (var claims in diffIds.Distinct(StringComparer.Ordinal).GroupBy(Name, StringComparer.Ordinal))
        {
            if (claims.ToList() is [var diffId] && Read(diffId) is { Bytes: >= 0, DiffId: null } old)
            {
                Write(diffId, old.Bytes);
            }
        }
    }

    /// <summary>
    /// Unpacks an archive, plain, gzip or zstd, and returns the digest of its uncompressed bytes. Blocks: call it from a thread of
    /// its own. The archive is disposed.
    /// </summary>
    /// <exception cref="ImageException">
    /// The archive is damaged, its digest is not <paramref name="expected"/>, or another layer has its folder.
    /// </exception>
    public string Add(Stream archive, string? expected, CancellationToken cancellationToken)
    {
        RequireOwnership?.Invoke();
        var incoming = Path.Combine(Folder, Incoming + Guid.NewGuid().ToString("N"));
        Directory.CreateDirectory(incoming, (UnixFileMode)0x1ED);
        try
        {
            using var sync = new TreeSync(incoming);
            using var record = new LayerRecord(Decompression.Open(archive), incoming + RecordSuffix);
            using var content = new HashingStream(record);
            var unpacker = new LayerUnpacker(incoming, record);
            unpacker.Unpack(content, cancellationToken);
            var diffId = content.Finish();
            if (expected is not null && expected != diffId)
            {
                throw new ImageException(ImageError.Invalid, $"a layer's content is {diffId}, but the image says {expected}");
            }

            record.Complete();
            sync.Flush(); // before anything says that the layer is whole
            Place(incoming, diffId, unpacker.SizeBytes, record.IsWhole, string.Join('\0', unpacker.Implied));
            return diffId;
        }
        catch (Exception e) when (Decompression.IsDamage(e))
        {
            throw new ImageException(ImageError.Invalid, $"a layer is not a tar archive that can be read: {e.Message}", e);
        }
        finally
        {
            FileTree.Remove(incoming);
            File.Delete(incoming + RecordSuffix);
        }
    }

    /// <summary>
    /// The layers to mount for an image, lowest first: its own, and one more if it has none or if <see cref="ImpliedDirectories"/> need a
    /// correction. That one is created here, and has no archive.
    /// </summary>
    public IReadOnlyList<string> Stack(IReadOnlyList<string> diffIds)
    {
        var extra = ImageStore.Digest(Encoding.ASCII.GetBytes("directories " + string.Join(' ', diffIds)));
        if (Contains(extra))
        {
            return [.. diffIds, extra];
        }

        var plan = new ImpliedDirectories([.. diffIds.Select(PathOf)], [.. diffIds.Select(Implied)]).Plan();
        if (plan.Count == 0 && diffIds.Count > 0)
        {
            return diffIds;
        }

        var incoming = Path.Combine(Folder, Incoming + Guid.NewGuid().ToString("N"));
        try
        {
            FileNodes.CreateDirectory(incoming);
            ImpliedDirectories.Write(plan, incoming);
            DurableFile.SyncTree(incoming);
            Place(incoming, extra, 0, isRecorded: false, "");
            return [.. diffIds, extra];
        }
        finally
        {
            FileTree.Remove(incoming);
        }
    }

    /// <summary>The layer's uncompressed archive as it came, bit by bit; <see cref="Stream.Length"/> is known. Who reads it checks its digest.</summary>
    /// <exception cref="ImageException">It cannot be made again.</exception>
    public Stream Open(string diffId) => Contains(diffId) && StoredPath.IsFile(RecordPath(diffId))
        ? new LayerArchive(diffId, RecordPath(diffId), PathOf(diffId))
        : throw new ImageException(
            ImageError.Conflict,
            $"the archive of layer {diffId} cannot be made again: it had a file twice, or an earlier version unpacked it; then remove the image and pull or load it again");

    /// <summary>The layer's archive as gzip, in a file that is gone when it is closed. Blocks.</summary>
    /// <exception cref="ImageException">It cannot be made again, or its digest is not the layer's.</exception>
    public FileStream Pack(string diffId, CancellationToken cancellationToken)
    {
        using var content = new HashingStream(Open(diffId));
        var packed = CreateTemporaryFile();
        try
        {
            LayerCompression.Copy(content, packed, cancellationToken);
            return content.Finish() == diffId ? packed : throw Changed(diffId);
        }
        catch
        {
            packed.Dispose();
            throw;
        }
    }

    /// <summary>A file that is gone when it is closed, or after a crash when the store is opened.</summary>
    public FileStream CreateTemporaryFile() =>
        new(Path.Combine(Folder, Incoming + Guid.NewGuid().ToString("N")), FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None, 1 << 16, FileOptions.DeleteOnClose);

    /// <summary>What to say when <see cref="Open"/> gave another archive.</summary>
    public static ImageException Changed(string diffId) =>
        new(ImageError.Conflict, $"the files of layer {diffId} are not what they were: pull or load its image again, if need be after removing it");

    private void Place(string incoming, string diffId, long bytes, bool isRecorded, string implied)
    {
        // A pull and a load may bring the same layer at the same time.
        lock (_placing)
        {
            var there = Read(diffId).DiffId;
            if (there is null)
            {
                Remove(diffId);
                try
                {
                    if (isRecorded)
                    {
                        File.Move(incoming + RecordSuffix, RecordPath(diffId));
                    }

                    if (implied.Length > 0)
                    {
                        DurableFile.Replace(PathOf(diffId) + ImpliedSuffix, PathEncoding.GetBytes(implied), DurableFile.Public);
                    }

                    Directory.Move(incoming, PathOf(diffId));
                    Write(diffId, bytes);
                }
                catch
                {
                    Delete(PathOf(diffId));
                    throw;
                }
            }
            else if (there != diffId)
            {
                throw new ImageException(
                    ImageError.Conflict,
                    $"layer {diffId} begins like layer {there} of another image, which does not happen by chance: remove that image if you trust this one");
            }
        }
    }

    /// <summary>Deletes the layer; nothing when it is not there.</summary>
    public void Remove(string diffId)
    {
        if (Read(diffId).DiffId is { } there && there != diffId)
        {
            return;
        }

        Delete(PathOf(diffId));
    }

    /// <summary>Deletes all layers but these.</summary>
    public void RemoveOthers(IReadOnlySet<string> diffIds)
    {
        foreach (var path in Directory.GetFiles(Folder, "*" + SizeSuffix))
        {
            var diffId = File.ReadAllText(path).Split(' ').ElementAtOrDefault(1);
            if (diffId is null || !diffIds.Contains(diffId))
            {
                Delete(path[..^SizeSuffix.Length]);
            }
        }
    }

    /// <summary>As what blobs registries have the layer, the latest first.</summary>
    public IReadOnlyList<LayerBlob> Blobs(string diffId) =>
        Contains(diffId) && StoredPath.IsFile(BlobsPath(diffId)) ? [.. File.ReadAllLines(BlobsPath(diffId)).Select(LayerBlob.Parse).OfType<LayerBlob>()] : [];

    /// <summary>Notes that a registry has the layer.</summary>
    public void AddBlob(string diffId, LayerBlob blob)
    {
        lock (_placing)
        {
            var known = Blobs(diffId);
            if (Contains(diffId) && !known.Contains(blob))
            {
                var lines = string.Concat(known.Prepend(blob).Take(MostBlobs).Select(one => $"{one}\n"));
                Containers.Container.Write(BlobsPath(diffId), Encoding.UTF8.GetBytes(lines));
            }
        }
    }

    private HashSet<string> Implied(string diffId) => !StoredPath.IsFile(PathOf(diffId) + ImpliedSuffix) ? []
        : [.. PathEncoding.GetString(File.ReadAllBytes(PathOf(diffId) + ImpliedSuffix)).Split('\0', StringSplitOptions.RemoveEmptyEntries)];

    private string SizePath(string diffId) => PathOf(diffId) + SizeSuffix;

    private string RecordPath(string diffId) => PathOf(diffId) + RecordSuffix;

    private string BlobsPath(string diffId) => PathOf(diffId) + BlobsSuffix;

    private static void Delete(string layer)
    {
        foreach (var suffix in (string[])[SizeSuffix, RecordSuffix, BlobsSuffix, ImpliedSuffix])
        {
            File.Delete(layer + suffix);
        }

        FileTree.Remove(layer);
    }

    // "bytes digest"; earlier versions wrote no digest. Whatever else is there was cut off by a crash, and so is the layer: -1.
    private (long Bytes, string? DiffId) Read(string diffId)
    {
        var words = StoredPath.IsFile(SizePath(diffId)) ? File.ReadAllText(SizePath(diffId)).Split(' ') : [];
        return words.Length is 1 or 2 && long.TryParse(words[0], CultureInfo.InvariantCulture, out var bytes) ? (bytes, words.ElementAtOrDefault(1)) : (-1, null);
    }

    private void Write(string diffId, long bytes) =>
        DurableFile.Replace(SizePath(diffId), Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{bytes} {diffId}")), DurableFile.Public);
}
