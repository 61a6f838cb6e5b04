using System.Formats.Tar;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Images for an archive that is an OCI layout and has Docker's <c>manifest.json</c> beside it, as Docker 25 and later write it. Older engines take it too.
/// </summary>
public sealed class SavedImages
{
    private const string ManifestType = "application/vnd.oci.image.manifest.v1+json";

    private readonly LayerStore _layers;
    private readonly IReadOnlyList<ImageRecord> _images;

    /// <param name="layers">Where the layers are.</param>
    /// <param name="images">The images, with the names that the archive is to give them.</param>
    internal SavedImages(LayerStore layers, IReadOnlyList<ImageRecord> images)
    {
        (_layers, _images) = (layers, images);
        foreach (var diffId in DiffIds)
        {
            layers.Open(diffId).Dispose();
        }
    }

    private IEnumerable<string> DiffIds => _images.SelectMany(image => image.Config.RootFs.DiffIds).Distinct(StringComparer.Ordinal);

    /// <summary>Writes the archive.</summary>
    /// <exception cref="ImageException">A layer has gone or changed meanwhile; the archive is not whole.</exception>
    public async Task WriteAsync(Stream target, CancellationToken cancellationToken)
    {
        await using var tar = new TarWriter(target, TarEntryFormat.Gnu, leaveOpen: true);
        var sizes = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var diffId in DiffIds)
        {
            var archive = _layers.Open(diffId);
            sizes[diffId] = archive.Length;
            using var content = new HashingStream(archive);
            await WriteAsync(BlobPath(diffId), new Content(content, archive.Length));
            if (content.Finish() != diffId)
            {
                throw LayerStore.Changed(diffId);
            }
        }

        var manifests = new List<OciDescriptor>();
        foreach (var image in _images)
        {
            await WriteBytesAsync(BlobPath(image.Id), image.ConfigJson.ToArray());
            var manifest = Json(Manifest(image, sizes), ImageJson.Plain.OciManifest);
            var descriptor = new OciDescriptor { MediaType = ManifestType, Digest = ImageStore.Digest(manifest), Size = manifest.Length };
            await WriteBytesAsync(BlobPath(descriptor.Digest), manifest);
            manifests.AddRange(image.RepoTags.Count == 0 ? [descriptor] : image.RepoTags.Select(tag => descriptor with { Annotations = Names(tag) }));
        }

        await WriteBytesAsync("index.json", Json(new OciIndex { MediaType = "application/vnd.oci.image.index.v1+json", Manifests = manifests }, ImageJson.Plain.OciIndex));
        await WriteBytesAsync("manifest.json", Json([.. _images.Select(Docker)], ImageJson.Plain.ArchiveManifestArray));
        await WriteBytesAsync("oci-layout", """{"imageLayoutVersion":"1.0.0"}"""u8.ToArray());

        Task WriteBytesAsync(string name, byte[] bytes) => WriteAsync(name, new MemoryStream(bytes));

        async Task WriteAsync(string name, Stream content) => await tar.WriteEntryAsync(
            new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = content, ModificationTime = DateTimeOffset.UnixEpoch }, cancellationToken);
    }

    private static string BlobPath(string digest) => "blobs/sha256/" + digest["sha256:".Length..];

    private static byte[] Json<T>(T document, JsonTypeInfo<T> type) => JsonSerializer.SerializeToUtf8Bytes(document, type);

    internal static OciManifest Manifest(ImageRecord image, Dictionary<string, long> sizes) => new()
    {
        MediaType = ManifestType,
        Config = new OciDescriptor { MediaType = "application/vnd.oci.image.config.v1+json", Digest = image.Id, Size = image.ConfigJson.Length },
        Layers = [.. image.Config.RootFs.DiffIds.Select(diffId => new OciDescriptor { MediaType = "application/vnd.oci.image.layer.v1.tar", Digest = diffId, Size = sizes[diffId] })],
    };

    private ArchiveManifest Docker(ImageRecord image) => new()
    {
        Config = BlobPath(image.Id),
        RepoTags = image.RepoTags,
        Layers = [.. image.Config.RootFs.DiffIds.Select(BlobPath)],

        // Docker refuses an archive in which an image is more than one step from its parent.
        Parent = _images.FirstOrDefault(one => one.Id == image.Parent && one.Config.History?.Count + 1 == image.Config.History?.Count)?.Id,
    };

    private static Dictionary<string, string> Names(string familiar)
    {
        var name = new ImageReference(familiar[..familiar.LastIndexOf(':')], familiar[(familiar.LastIndexOf(':') + 1)..], null);
        return new() { ["io.containerd.image.name"] = $"{name.Domain}/{name.Path}:{name.Tag}", ["org.opencontainers.image.ref.name"] = name.Tag! };
    }

    /// <summary>A stream that is read once and whose length is known: the archive's writer asks those that can seek for theirs.</summary>
    private sealed class Content(Stream inner, long length) : ForwardStream
    {
        private long _position;

        public override bool CanSeek => true;

        public override long Length => length;

        public override long Position { get => _position; set => throw new NotSupportedException(); }

        public override int Read(Span<byte> buffer)
        {
            var count = inner.Read(buffer);
            _position += count;
            return count;
        }
    }
}
