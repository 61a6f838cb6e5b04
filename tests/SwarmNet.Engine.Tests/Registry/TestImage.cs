using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Tests.Images;

namespace SwarmNet.Engine.Tests.Registry;

/// <summary>An image as registries have it: a configuration, layers, and the manifest that names them.</summary>
internal sealed class TestImage
{
    private const string ManifestType = "application/vnd.oci.image.manifest.v1+json";

    private readonly List<(byte[] Tar, byte[] Blob, string MediaType)> _layers = [];

    /// <summary>For example <c>amd64</c>.</summary>
    public string Architecture { get; init; } = Engine.Registry.Platform.Parse(null).Architecture;

    /// <summary>What its containers run.</summary>
    public IReadOnlyList<string> Command { get; init; } = ["/hello"];

    /// <summary>A container's own command is then added to <see cref="Command"/>.</summary>
    public bool IsEntrypoint { get; init; }

    /// <summary>Whether it has a history entry for each layer, without which buildah builds nothing on it.</summary>
    public bool HasHistory { get; init; }

    /// <summary>The path that it declares as a volume; null for none.</summary>
    public string? Volume { get; init; }

    /// <summary>Digests of the layers as they are sent.</summary>
    public IReadOnlyList<string> Blobs => [.. _layers.Select(layer => TestRegistry.Digest(layer.Blob))];

    public TestImage Layer(byte[] tar)
    {
        _layers.Add((tar, TarBuilder.Gzip(tar), "application/vnd.docker.image.rootfs.diff.tar.gzip"));
        return this;
    }

    public TestImage PlainLayer(byte[] tar)
    {
        _layers.Add((tar, tar, "application/vnd.oci.image.layer.v1.tar"));
        return this;
    }

    public TestImage ZstdLayer(byte[] tar)
    {
        using var zstd = new ZstdSharp.Compressor();
        _layers.Add((tar, zstd.Wrap(tar).ToArray(), "application/vnd.oci.image.layer.v1.tar+zstd"));
        return this;
    }

    /// <summary>A layer with one file.</summary>
    public TestImage File(string name, string text) => Layer(new TarBuilder().File(name, text).ToArray());

    /// <summary>Stores it, and returns the manifest's digest.</summary>
    public async Task<string> PushAsync(TestRegistry registry, string repository, string tag)
    {
        var document = new JsonObject
        {
            ["architecture"] = Architecture,
            ["os"] = "linux",
            ["config"] = new JsonObject { [IsEntrypoint ? "Entrypoint" : "Cmd"] = new JsonArray([.. Command]) },
            ["rootfs"] = new JsonObject { ["type"] = "layers", ["diff_ids"] = new JsonArray([.. _layers.Select(layer => TestRegistry.Digest(layer.Tar))]) },
        };
        if (Volume is not null)
        {
            document["config"]!["Volumes"] = new JsonObject { [Volume] = new JsonObject() };
        }

        if (HasHistory)
        {
            const string Created = "2026-01-01T00:00:00Z";
            document["created"] = Created;
            document["history"] =
                new JsonArray([.. _layers.Select(_ => new JsonObject { ["created"] = Created, ["created_by"] = "test" })]);
        }

        var config = Utf8(document);
        await registry.PushAsync(repository, config);
        foreach (var layer in _layers)
        {
            await registry.PushAsync(repository, layer.Blob);
        }

        return await registry.TagAsync(repository, tag, ManifestType, Utf8(new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = ManifestType,
            ["config"] = Descriptor("application/vnd.oci.image.config.v1+json", config),
            ["layers"] = new JsonArray([.. _layers.Select(layer => Descriptor(layer.MediaType, layer.Blob))]),
        }));
    }

    /// <summary>Stores an index of images for several machines.</summary>
    public static async Task<string> PushIndexAsync(TestRegistry registry, string repository, string tag, params TestImage[] images)
    {
        const string Type = "application/vnd.docker.distribution.manifest.list.v2+json";
        var manifests = new JsonArray();
        foreach (var image in images)
        {
            var digest = await image.PushAsync(registry, repository, image.Architecture);
            var manifest = Descriptor(ManifestType, await System.IO.File.ReadAllBytesAsync(registry.PathOf(digest)));
            manifest["platform"] = new JsonObject { ["architecture"] = image.Architecture, ["os"] = "linux" };
            manifests.Add((JsonNode)manifest);
        }

        return await registry.TagAsync(repository, tag, Type, Utf8(new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = Type, ["manifests"] = manifests }));
    }

    private static JsonObject Descriptor(string mediaType, byte[] blob) => new() { ["mediaType"] = mediaType, ["digest"] = TestRegistry.Digest(blob), ["size"] = blob.Length };

    private static byte[] Utf8(JsonObject json) => Encoding.UTF8.GetBytes(json.ToJsonString());
}
