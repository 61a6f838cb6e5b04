using System.Text.Json;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;

namespace SwarmNet.Features.Builds;

/// <summary>
/// Passes images between the node and buildah without copying base layers. For a base image, buildah gets a stand-in with nearly empty
/// layers, whose folders are then replaced with links to the node's layers. So only the layers that a build adds are packed and hashed.
/// </summary>
internal sealed class BuildahImages(ImageStore store, Buildah buildah, BuildCache cache, string work)
{
    /// <summary>The layers of a base image's stand-in; none for <c>scratch</c>.</summary>
    public static int StandInLayers(ImageRecord? image) => image is null ? 0 : LinkedLayers(image).Count + 1;

    /// <summary>Returns the ID of the stand-in. The caller keeps the image from being removed while buildah uses it.</summary>
    public async Task<string> LendAsync(ImageRecord image, CancellationToken cancellationToken)
    {
        // The top layer stays buildah's own, so that none of the node's is ever mounted for writing.
        var linked = LinkedLayers(image);
        var layers = linked.Select(layer => Placeholder(ContextFiles.Hash(image.Id, layer))).Append(Placeholder(null)).ToList();
        var digests = layers.ConvertAll(layer => ImageStore.Digest(layer));
        var standIn = new ImageConfigFile
        {
            Architecture = Platforms.GoArchitecture,
            Os = "linux",
            Created = DateTimeOffset.UnixEpoch,
            Config = new(),
            RootFs = new() { DiffIds = digests },
            History = digests.ConvertAll(_ => ImageImport.History(DateTimeOffset.UnixEpoch, ("created_by", image.Id))),
        };
        var config = JsonSerializer.SerializeToUtf8Bytes(standIn, ImageJson.Plain.ImageConfigFile);
        var id = Hex(ImageStore.Digest(config));
        using var turn = await cache.Locks.EnterAsync(id, cancellationToken);
        if (!cache.HasImage(id))
        {
            WriteArchive(config, layers);
            await buildah.RunAsync(["pull", "--quiet", "docker-archive:image.tar"], null, cancellationToken);
        }

        var stored = cache.Layers().ToLookup(layer => layer.Digest, layer => layer.Folder);
        foreach (var (layer, digest) in linked.Zip(digests))
        {
            var folder = stored[digest].FirstOrDefault(Path.Exists) ?? throw BuildCache.UnknownLayout();
            if (FileNodes.TryReadLink(folder) != store.Layers.PathOf(layer))
            {
                FileTree.Remove(folder);
                FileNodes.LinkSymbolically(store.Layers.PathOf(layer), folder);
            }
        }

        return id;
    }

    /// <summary>The configuration of one of buildah's images.</summary>
    public ImageConfigFile ConfigOf(string id) => ImageStore.ParseConfig(
        Directory.GetFiles($"{cache.Folder}/overlay-images/{Hex(id)}").Select(File.ReadAllBytes)
            .FirstOrDefault(bytes => Hex(ImageStore.Digest(bytes)) == Hex(id)) ?? throw BuildCache.UnknownLayout());

    /// <summary>Adds an image to the node's, with the missing layers from buildah's image <paramref name="id"/>. Returns its ID.</summary>
    public async Task<string> TakeAsync(string id, ImageConfigFile config, string parent, CancellationToken cancellationToken)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(config, ImageJson.Plain.ImageConfigFile);
        if (store.Find(ImageStore.Digest(json)) is { } known)
        {
            return known.Id;
        }

        await buildah.RunAsync(["push", "--quiet", "--disable-compression", Hex(id), "dir:result"], null, cancellationToken);
        return await store.AddBuiltAsync(json, layer => File.OpenRead($"{work}/result/{Hex(layer)}"), parent, cancellationToken);
    }

    private static string Hex(string id) => id[(id.IndexOf(':', StringComparison.Ordinal) + 1)..];

    /// <summary>overlayfs refuses a folder that is given twice. The upper one hides the lower.</summary>
    private static List<string> LinkedLayers(ImageRecord image) => [.. image.MountedLayers.Reverse().Distinct().Reverse()];

    /// <summary>A layer without files, which buildah can export without reading its folder.</summary>
    private static byte[] Placeholder(string? folder)
    {
        using var archive = new MemoryStream();
        var writer = new ArchiveWriter(archive);
        if (folder is not null)
        {
            writer.Add(new ArchiveEntry(ArchiveEntryType.Directory, folder) { Mode = 0b111_101_101 });
        }

        writer.Finish();
        return archive.ToArray();
    }

    private void WriteArchive(byte[] config, List<byte[]> layers)
    {
        using var file = File.Create($"{work}/image.tar");
        var writer = new ArchiveWriter(file);
        var manifest = new ArchiveManifest { Config = "config.json", Layers = [.. layers.Select((_, index) => $"{index}.tar")] };
        Add("manifest.json", JsonSerializer.SerializeToUtf8Bytes([manifest], ImageJson.Plain.ArchiveManifestArray));
        Add(manifest.Config, config);
        foreach (var (name, layer) in manifest.Layers.Zip(layers))
        {
            Add(name, layer);
        }

        writer.Finish();

        void Add(string name, byte[] bytes) =>
            writer.Add(new(ArchiveEntryType.File, name) { Size = bytes.Length }, new MemoryStream(bytes));
    }
}
