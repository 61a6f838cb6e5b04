using System.Text;
using System.Text.Json;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>Turns a plugin from a registry or an archive into an image without a name, and the text of its configuration.</summary>
internal static class PluginImages
{
    /// <summary>The plugin's manifest and configuration.</summary>
    public static async Task<(OciManifest Manifest, string Config)> DescribeAsync(
        RegistryRepository repository, ImageReference name, CancellationToken cancellationToken)
    {
        var (manifest, _) = await ImagePuller.ForPlatformAsync(
            await repository.ManifestAsync(cancellationToken), null, digest => repository.ManifestAsync(digest, cancellationToken),
            e => e is ImageException { Error: ImageError.NotFound });
        if (manifest.Config!.MediaType != PluginConfig.MediaType)
        {
            throw new ContainerException($"{name} is not a plugin: its configuration has the type {manifest.Config.MediaType}");
        }

        var config = await repository.DocumentAsync(manifest.Config, cancellationToken);
        return (manifest, config.Length <= PluginConfig.MaxBytes ? Encoding.UTF8.GetString(config) : throw TooLarge());
    }

    /// <summary>Pulls the layers, and returns the id of their image.</summary>
    public static async Task<string> PullAsync(
        ImageStore store, RegistryRepository repository, OciManifest manifest, Action<TransferProgress> progress,
        CancellationToken cancellationToken)
    {
        List<string> layers = [];
        try
        {
            foreach (var blob in manifest.Layers!)
            {
                var id = blob.Digest["sha256:".Length..][..12];
                progress(new TransferProgress("Pulling fs layer", id));

                // Docker writes the digests of the compressed layers into diff_ids, so only the manifest's can be checked.
                using var content = new BlobStream(repository, blob, static _ => { }, static _ => { }, cancellationToken);
                layers.Add(await OwnThread.RunAsync(() => store.Layers.Add(content, null, cancellationToken)));
                progress(content.IsIntact ? new TransferProgress("Pull complete", id)
                    : throw new ImageException(ImageError.Invalid, $"the content of the blob {blob.Digest} does not match its digest"));
            }

            return await AddAsync(store, layers, cancellationToken);
        }
        finally
        {
            await store.TakeBackAsync(layers);
        }
    }

    /// <summary>Reads a tar archive with <c>config.json</c> and the folder <c>rootfs</c>.</summary>
    public static async Task<(string ImageId, string Config)> ImportAsync(
        ImageStore store, Stream archive, CancellationToken cancellationToken)
    {
        await using var received = store.Layers.CreateTemporaryFile();
        await using var root = store.Layers.CreateTemporaryFile();
        await archive.CopyToAsync(received, cancellationToken);
        received.Position = 0;
        var config = PluginConfig.Parse(await OwnThread.RunAsync(() => Split(store, received, root)));
        root.Position = 0;
        List<string> layers = [await OwnThread.RunAsync(() => store.Layers.Add(root, null, cancellationToken))];
        config = config with { Rootfs = new ImageRootFs { DiffIds = layers } };
        return (await AddAsync(store, layers, cancellationToken), JsonSerializer.Serialize(config, ManagedPluginJson.Default.PluginConfig));
    }

    private static async Task<string> AddAsync(ImageStore store, List<string> layers, CancellationToken cancellationToken)
    {
        // The comment gives each plugin an image of its own.
        var config = new ImageConfigFile
        {
            Architecture = Platforms.GoArchitecture,
            Os = "linux",
            Comment = Guid.NewGuid().ToString(),
            RootFs = new ImageRootFs { DiffIds = layers },
        };
        var json = JsonSerializer.SerializeToUtf8Bytes(config, ImageJson.Plain.ImageConfigFile);
        return (await store.AddPulledAsync(json, new ImageReference("plugin", null, null), [], cancellationToken))?.Id
            ?? throw new ContainerException("a layer was removed with another plugin meanwhile: try again", ContainerError.Conflict);
    }

    /// <summary>Writes the entries below <c>rootfs</c> to an archive of their own, and returns the configuration. Blocks.</summary>
    private static string Split(ImageStore store, Stream archive, Stream root)
    {
        try
        {
            using var plain = Decompression.Open(archive);
            using var content = store.Layers.CreateTemporaryFile();
            var (reader, writer) = (new ArchiveReader(plain), new ArchiveWriter(root));
            var (config, hasRoot) = ((string?)null, false);
            while (reader.Next() is { } entry)
            {
                content.SetLength(0);
                if (entry.Type == ArchiveEntryType.File)
                {
                    reader.CopyTo(content);
                    content.Position = 0;
                }

                if (Clean(entry.Name) == "/config.json")
                {
                    var bytes = content.Length <= PluginConfig.MaxBytes ? new byte[content.Length] : throw TooLarge();
                    content.ReadExactly(bytes);
                    config = Encoding.UTF8.GetString(bytes);
                }
                else if (InRoot(entry.Name) is { } name)
                {
                    var link = entry.Type == ArchiveEntryType.HardLink ? InRoot(entry.LinkName) : null;
                    writer.Add(entry with { Name = name, LinkName = link ?? entry.LinkName, Size = content.Length }, content);
                    hasRoot = true;
                }
            }

            writer.Finish();
            return hasRoot && config is not null ? config
                : throw new ContainerException("a plugin's data must have the file config.json and the folder rootfs");
        }
        catch (Exception e) when (Decompression.IsDamage(e))
        {
            throw new ContainerException($"the plugin's data is not a tar archive that can be read: {e.Message}", inner: e);
        }

        static string Clean(string name) => Path.GetFullPath("/" + name).TrimEnd('/');

        static string? InRoot(string name) => Clean(name).Split('/', 3) is ["", "rootfs", .. var rest] ? "./" + string.Concat(rest) : null;
    }

    private static ContainerException TooLarge() => new("the plugin's config.json is larger than 1 MiB");
}
