using System.Security.Cryptography;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Registry;

/// <summary>
/// Gives images to other hosts and takes them from there, part by part; the caller carries the bytes. Each part is verified before anything parses it: the name's digest
/// covers the manifest, that one the configuration, and that one the layers. Only a trusted peer's layers are unpacked as they arrive, and
/// verified before they are kept. No tag is ever set.
/// </summary>
/// <param name="store">The images of this host.</param>
public sealed class ImageExchange(ImageStore store)
{
    private const long MaxLayerBytes = 64L << 30;

    // A manifest tells only a layer's compressed size. Real ones expand about threefold; small ones, mostly padding, by far more.
    private const long MaxExpansion = 20;
    private const long SlackBytes = 64 << 20;

    /// <summary>Completes when <see cref="Names"/> may have changed.</summary>
    public Task Changed => store.Changed;

    /// <summary>What this host can give, newest first: tags, and those digests whose manifests it has kept.</summary>
    public IEnumerable<string> Names() =>
        store.List().SelectMany(image => image.RepoDigests.Where(name => store.Manifests.Find(image.Id, name.Split('@')[^1]) is not null).Concat(image.RepoTags));

    /// <summary>The IDs of all images, newest first.</summary>
    internal IEnumerable<string> Ids() => store.List().Select(image => image.Id);

    /// <summary>Sets <see cref="ImageStore.KeptKeys"/>.</summary>
    internal void Keep(IReadOnlySet<ulong>? keys) => store.KeptKeys = keys;

    /// <summary>One part of an image; nothing of another image, whatever <paramref name="part"/> is.</summary>
    /// <param name="name">The image.</param>
    /// <param name="part">The digest of an index, a manifest, the configuration or an uncompressed layer; empty for the configuration.</param>
    /// <exception cref="ImageException">It is not here.</exception>
    public Stream Open(string name, string part)
    {
        var image = store.Inspect(name);
        return part.Length == 0 || part == image.Id ? new MemoryStream(image.ConfigJson.ToArray())
            : image.Config.RootFs.DiffIds.Contains(part) ? store.Layers.Open(part)
            : File.OpenRead(store.Manifests.Find(image.Id, part) ?? throw new ImageException(ImageError.NotFound, $"the image has no part {part}"));
    }

    /// <summary>
    /// Gets what is missing here of an image. One that is named by a tag stays nameless, so that its registry is asked again next time. After a failure only whole, verified
    /// layers stay, for the next try.
    /// </summary>
    /// <exception cref="ImageException">The peer sent something else or too much, it is not trusted with a tag, or the disk is full. What its reader throws passes.</exception>
    public Task<ImageRecord> TakeAsync(ImageReference name, ImagePeer peer, CancellationToken cancellationToken) =>
        TakeAsync(name, peer, sizeBytes: null, cancellationToken);

    /// <summary>With <paramref name="sizeBytes"/>, the name's digest is the ID of an image whose files have that size.</summary>
    internal async Task<ImageRecord> TakeAsync(ImageReference name, ImagePeer peer, long? sizeBytes, CancellationToken cancellationToken)
    {
        if (name.Digest is not null && store.Find(name.ToString()) is { } here)
        {
            return here;
        }

        var (config, manifest, chain) = await DescribeAsync(name, peer, isById: sizeBytes is not null, cancellationToken);
        var layers = ImageStore.ParseConfig(config).RootFs.DiffIds;
        var brought = new List<string>();
        try
        {
            while (true)
            {
                foreach (var (index, diffId) in layers.Index().Where(layer => !store.Layers.Contains(layer.Item)))
                {
                    var limit = LimitOf(sizeBytes ?? manifest?.Layers?.ElementAtOrDefault(index)?.Size ?? 0);
                    brought.Add(await (peer.IsTrusted
                        ? UnpackOnArrivalAsync(peer, diffId, cancellationToken)
                        : VerifyAndUnpackAsync(peer, diffId, limit, cancellationToken)));
                }

                // A layer that was there may have gone with another image meanwhile.
                if (await store.AddPulledAsync(config, name, chain, cancellationToken) is { } image)
                {
                    return image;
                }
            }
        }
        catch (IOException e) when (ImageException.IsNoSpace(e))
        {
            await store.TakeBackAsync(brought);

            // For the next attempt.
            await store.MakeRoom(cancellationToken);
            throw ImageException.NoSpace(store.Layers.Folder, e);
        }
    }

    /// <summary>The store checks the digest before it keeps the layer.</summary>
    private async Task<string> UnpackOnArrivalAsync(ImagePeer peer, string diffId, CancellationToken cancellationToken)
    {
        await using var chunks = ReadUpTo(peer, diffId, MaxLayerBytes, cancellationToken).GetAsyncEnumerator(cancellationToken);
        return await OwnThread.RunAsync(() => store.Layers.Add(new ChunkStream(chunks), diffId, cancellationToken));
    }

    private async Task<string> VerifyAndUnpackAsync(ImagePeer peer, string diffId, long maxBytes, CancellationToken cancellationToken)
    {
        await using var file = store.Layers.CreateTemporaryFile();
        await ReceiveAsync(peer, diffId, file, maxBytes, cancellationToken);
        file.Position = 0;
        return await OwnThread.RunAsync(() => store.Layers.Add(file, diffId, cancellationToken));
    }

    private static IAsyncEnumerable<ReadOnlyMemory<byte>> ReadUpTo(
        ImagePeer peer, string part, long maxBytes, CancellationToken cancellationToken)
    {
        long received = 0;
        return peer.Read(part, cancellationToken).Select(chunk => (received += chunk.Length) <= maxBytes
            ? chunk
            : throw new ImageException(ImageError.Invalid, $"it sent more than {maxBytes >> 20} MiB for {part}"));
    }

    private static long LimitOf(long bytes) => Math.Min(MaxLayerBytes, SlackBytes + (MaxExpansion * Math.Clamp(bytes, 0, MaxLayerBytes)));

    private static async Task<(byte[] Config, OciManifest? Manifest, List<byte[]> Chain)> DescribeAsync(
        ImageReference name, ImagePeer peer, bool isById, CancellationToken cancellationToken)
    {
        if (name.Digest is null)
        {
            return peer.IsTrusted ? ((await ReadAsync("")).Bytes, null, []) : throw new ImageException(ImageError.Invalid, $"{name} has no digest by which it could be verified");
        }

        if (isById)
        {
            return ((await ReadAsync(name.Digest)).Bytes, null, []);
        }

        // The peer has only the variant that it pulled, which may be a lower one than this machine prefers.
        var (manifest, chain) = await ImagePuller.ForPlatformAsync(
            await ReadAsync(name.Digest), null, ReadAsync, _ => !cancellationToken.IsCancellationRequested);
        return ((await ReadAsync(manifest.Config!.Digest)).Bytes, manifest, chain);

        async Task<RegistryDocument> ReadAsync(string part)
        {
            using var bytes = new MemoryStream();
            await ReceiveAsync(peer, part, bytes, RegistryRepository.MaxDocumentBytes, cancellationToken);
            return new RegistryDocument("", part, bytes.ToArray());
        }
    }

    private static async Task ReceiveAsync(ImagePeer peer, string part, Stream target, long maxBytes, CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await foreach (var chunk in ReadUpTo(peer, part, maxBytes, cancellationToken))
        {
            hash.AppendData(chunk.Span);
            await target.WriteAsync(chunk, cancellationToken);
        }

        var digest = "sha256:" + Convert.ToHexStringLower(hash.GetHashAndReset());
        if (digest != part && !(part.Length == 0 && peer.IsTrusted))
        {
            throw new ImageException(ImageError.Invalid, $"it sent {digest} for {part}");
        }
    }
}
