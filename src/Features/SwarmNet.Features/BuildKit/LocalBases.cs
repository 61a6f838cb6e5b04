using System.Collections.Concurrent;
using System.Text.Json;
using SwarmNet.Engine.Images;
using SwarmNet.Features.BuildKit.Wire;
using Platform = SwarmNet.Engine.Registry.Platform;

namespace SwarmNet.Features.BuildKit;

/// <summary>
/// The node's images as they were when a build began, for its <c>FROM</c> lines. Rules send BuildKit from each tag to an OCI layout, whose
/// blobs it then reads through the build's session. Making the rules reads no layer, because BuildKit waits only seconds for them.
/// </summary>
internal sealed class LocalBases : IDisposable
{
    /// <summary>The name of that layout among a session's stores.</summary>
    public const string StoreName = "swarmnet-images";

    private readonly ImageStore _store;
    private readonly Dictionary<string, byte[]> _documents = [];
    private readonly Dictionary<string, long> _layerSizes = [];

    // A layer's archive can only be read forward, and BuildKit asks for one piece after the other.
    private readonly ConcurrentDictionary<(string Digest, long Offset), Stream> _cursors = new();

    public LocalBases(ImageStore store, Platform platform)
    {
        _store = store;
        foreach (var image in store.List().Where(image => image.RepoTags.Count > 0 && platform.Takes(Platform.Of(image.Config))))
        {
            var digest = TryDescribe(image);
            Policy.Rules.AddRange(image.RepoTags.SelectMany(tag => RulesFor(FullName(tag), digest, image.CanBePulled)));
        }
    }

    public SourcePolicy Policy { get; } = new() { Version = 1 };

    /// <summary>Null for a blob that is not here.</summary>
    public long? SizeOf(string digest) =>
        _documents.TryGetValue(digest, out var document) ? document.Length : _layerSizes.TryGetValue(digest, out var size) ? size : null;

    /// <summary>Fills the buffer from a blob that has these bytes. It blocks.</summary>
    public void Read(string digest, long offset, Span<byte> buffer)
    {
        if (_documents.TryGetValue(digest, out var document))
        {
            document.AsSpan((int)offset, buffer.Length).CopyTo(buffer);
            return;
        }

        var isResumed = _cursors.TryRemove((digest, offset), out var layer);
        layer ??= _store.Layers.Open(digest);
        try
        {
            for (var rest = isResumed ? 0 : offset; rest > 0; rest -= buffer.Length)
            {
                layer.ReadExactly(buffer[..(int)Math.Min(rest, buffer.Length)]);
            }

            layer.ReadExactly(buffer);
            var end = offset + buffer.Length;
            layer = end < _layerSizes[digest] && _cursors.TryAdd((digest, end), layer) ? null : layer;
        }
        finally
        {
            layer?.Dispose();
        }
    }

    public void Dispose()
    {
        foreach (var cursor in _cursors.Values)
        {
            cursor.Dispose();
        }
    }

    private static string FullName(string tag)
    {
        var name = ImageStore.ParseTag(tag);
        return $"{name.Domain}/{name.Path}:{name.Tag}";
    }

    private static IEnumerable<SourceRule> RulesFor(string name, string? digest, bool canBePulled)
    {
        if (digest is null)
        {
            // A registry's image of that name would be another one.
            return canBePulled ? []
                : [new() { Action = SourceRule.Types.Action.Deny, Selector = new() { Identifier = $"docker-image://{name}" } }];
        }

        // The frontend resolves the name first, and then asks for it with the digest that it got.
        return new[] { name, $"{name}@{digest}" }.Select(asked => new SourceRule
        {
            Action = SourceRule.Types.Action.Convert,
            Selector = new() { Identifier = $"docker-image://{asked}" },
            Update = new() { Identifier = $"oci-layout://{name}@{digest}", Attributes = { ["oci.store"] = StoreName } },
        });
    }

    /// <summary>The digest of an index with only this image; null if one of its layers cannot be written as it came.</summary>
    private string? TryDescribe(ImageRecord image)
    {
        try
        {
            foreach (var diffId in image.Config.RootFs.DiffIds.Where(diffId => !_layerSizes.ContainsKey(diffId)))
            {
                using var layer = _store.Layers.Open(diffId);
                _layerSizes[diffId] = layer.Length;
            }
        }
        catch (Exception error) when (error is ImageException or IOException)
        {
            return null;
        }

        Add(image.ConfigJson.ToArray());
        var manifest = SavedImages.Manifest(image, _layerSizes);
        var bytes = JsonSerializer.SerializeToUtf8Bytes(manifest, ImageJson.Plain.OciManifest);

        // The index states the platform. Without it, FROM --platform would get this image for any other, with only a warning.
        var (os, architecture, variant) = Platform.Of(image.Config);
        var entry = new OciDescriptor
        {
            MediaType = manifest.MediaType!,
            Digest = Add(bytes),
            Size = bytes.Length,
            Platform = new OciPlatform { Os = os, Architecture = architecture, Variant = variant },
        };
        var index = new OciIndex { MediaType = "application/vnd.oci.image.index.v1+json", Manifests = [entry] };
        return Add(JsonSerializer.SerializeToUtf8Bytes(index, ImageJson.Plain.OciIndex));
    }

    private string Add(byte[] document)
    {
        var digest = ImageStore.Digest(document);
        _documents[digest] = document;
        return digest;
    }
}
