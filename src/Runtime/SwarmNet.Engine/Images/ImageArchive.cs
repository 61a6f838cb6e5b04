using System.Text.Json;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>The files of an archive made by <c>docker save</c>, unpacked into a temporary folder: what images it holds.</summary>
internal sealed class ImageArchive(string folder)
{
    /// <summary>Whether an index without this machine's platform gives its first image, instead of an error.</summary>
    public bool TakesAnyPlatform { get; init; }

    /// <summary>Unpacks the outer archive's files. Blocks.</summary>
    public void Unpack(Stream packed, CancellationToken cancellationToken)
    {
        try
        {
            using var archive = Decompression.Open(packed);
            var reader = new ArchiveReader(archive);
            while (reader.Next() is { } entry)
            {
                cancellationToken.ThrowIfCancellationRequested();
                Write(reader, entry);
            }
        }
        catch (Exception e) when (Decompression.IsDamage(e))
        {
            throw new ImageException(ImageError.Invalid, $"the image archive is not a tar archive that can be read: {e.Message}", e);
        }
    }

    /// <summary>The archive's images: <c>manifest.json</c> where there is one, else the OCI layout's index.</summary>
    public IReadOnlyList<ArchivedImage> Images()
    {
        if (TryOpen("manifest.json") is { } manifest)
        {
            using (manifest)
            {
                return [.. GoJson.WithoutNulls(Read(manifest, ImageJson.Default.ArchiveManifestArray))!.Select(
                    m => new ArchivedImage(m.RepoTags ?? [], ReadAll(m.Config), m.Layers, m.Parent))];
            }
        }

        using var index = TryOpen("index.json") ?? throw Invalid("it holds neither manifest.json nor index.json; a plain root file system is taken by import");
        return [.. Read(index, ImageJson.Default.OciIndex).Manifests.SelectMany(m => FromOci(m, Name(m), 0))];
    }

    /// <summary>A file of the archive.</summary>
    public Stream Open(string name) => TryOpen(name) ?? throw Invalid($"it does not hold the file {name}");

    private static string? Name(OciDescriptor manifest)
    {
        var annotations = manifest.Annotations ?? new Dictionary<string, string>();
        return annotations.GetValueOrDefault("io.containerd.image.name")
            ?? (annotations.GetValueOrDefault("org.opencontainers.image.ref.name") is { } name && name.AsSpan().ContainsAny(':', '/') ? name : null);
    }

    private static string BlobPath(string digest) =>
        digest.StartsWith("sha256:", StringComparison.Ordinal) ? "blobs/sha256/" + digest["sha256:".Length..] : throw Invalid($"the digest {digest} is not sha256");

    private static T Read<T>(Stream json, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw Invalid("one of its documents is null");
        }
        catch (JsonException e)
        {
            throw new ImageException(ImageError.Invalid, $"the image archive has a document that is not the JSON it should be: {e.Message}", e);
        }
    }

    private static ImageException Invalid(string why) => new(ImageError.Invalid, $"the image archive cannot be loaded: {why}");

    private IEnumerable<ArchivedImage> FromOci(OciDescriptor descriptor, string? name, int depth)
    {
        var bytes = ReadAll(BlobPath(descriptor.Digest));
        if (ImageStore.Digest(bytes) != descriptor.Digest)
        {
            throw Invalid($"the blob {descriptor.Digest} has another digest");
        }

        var manifest = Read(new MemoryStream(bytes), ImageJson.Default.OciManifest);
        if (manifest is { Config: { } config, Layers: { } layers })
        {
            return [new ArchivedImage(name is null ? [] : [name], ReadAll(BlobPath(config.Digest)), [.. layers.Select(l => BlobPath(l.Digest))])];
        }

        // An index in the index: take this machine's platform.
        var platform = Registry.Platform.Host.Choose(manifest.Manifests ?? []).FirstOrDefault(HasBlob)
            ?? manifest.Manifests?.FirstOrDefault(entry => TakesAnyPlatform && entry.Platform?.Os == "linux");
        return platform is not null && depth < 2 ? FromOci(platform, name, depth + 1)
            : throw Invalid($"the manifest {descriptor.Digest} has no image for linux/{Platforms.GoArchitecture}");
    }

    private bool HasBlob(OciDescriptor descriptor) => Find(BlobPath(descriptor.Digest)) is not null;

    private byte[] ReadAll(string name)
    {
        using var stream = Open(name);
        if (stream.Length > 16 << 20)
        {
            throw Invalid($"its document {name} has {stream.Length} bytes; no more than 16 MiB are read");
        }

        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }

    private FileStream? TryOpen(string name) => Find(name) is { } path ? FileNodes.OpenRead(path) : null;

    private string? Find(string name)
    {
        var path = ScopedPath.Resolve(folder, name, followLast: true);
        return FileNodes.TryGetStatus(path) is null || FileNodes.IsDirectory(path) ? null : path;
    }

    // Old archives share layers by symbolic links; reading resolves them within the folder.
    private void Write(ArchiveReader reader, ArchiveEntry entry)
    {
        var path = ScopedPath.Resolve(folder, entry.Name, followLast: false);
        if (path == folder || entry.Type is not (ArchiveEntryType.File or ArchiveEntryType.SymbolicLink or ArchiveEntryType.HardLink))
        {
            return;
        }

        FileNodes.CreateDirectory(Path.GetDirectoryName(path)!);
        FileTree.Remove(path);
        if (entry.Type == ArchiveEntryType.File)
        {
            using var file = FileNodes.Create(path);
            reader.CopyTo(file);
        }
        else
        {
            FileNodes.LinkSymbolically(entry.Type == ArchiveEntryType.HardLink ? "/" + entry.LinkName : entry.LinkName, path);
        }
    }
}

/// <summary>An image in an archive: names, configuration document, and the files of its layers, lowest first.</summary>
internal sealed record ArchivedImage(IReadOnlyList<string> Names, byte[] ConfigJson, IReadOnlyList<string> Layers, string? Parent = null);
