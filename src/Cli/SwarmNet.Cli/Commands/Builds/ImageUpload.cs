using System.Formats.Tar;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Loads the one image of a <c>docker save</c> archive into a node, without the layers that the node has.</summary>
internal sealed class ImageUpload(string archive)
{
    private const string ManifestName = "manifest.json";

    // So that the URL stays below the server's limit.
    private const int LayersPerQuestion = 50;

    /// <summary>Returns the image's ID.</summary>
    public string Send(CliContext context, ManagerBuilder node, IReadOnlyList<string> tags, TextWriter progress)
    {
        var manifest = Json.Parse(Read(ManifestName)).Items()[0];
        var files = manifest.Read<SavedFiles>();
        var config = Read(files.Config);
        var layers = Json.Parse(config).Read<SavedConfig>().Root.LayerIds;
        var present = layers.Chunk(LayersPerQuestion).SelectMany(some => node.Describe([.. some])?.Layers ?? []).ToHashSet();
        var missing = files.Layers.Where((_, index) => !present.Contains(layers[index])).ToList();
        progress.WriteLine($"Sending {missing.Count} of {layers.Count} layers");
        context.Flush();

        var renamed = manifest.ToNode();
        renamed["RepoTags"] = new JsonArray([.. tags.Select(tag => JsonValue.Create(ImageName.WithTag(tag)))]);
        using var content =
            new ArchiveContent(output => Write(output, $"[{renamed.ToJsonString()}]", [files.Config, .. missing]));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/x-tar");
        using var response = context.Client.Send(HttpMethod.Post, "/images/load?quiet=1", content);
        JsonMessages.Print(response.Content.ReadAsStream(), progress, quiet: false);
        return "sha256:" + Convert.ToHexStringLower(SHA256.HashData(config));
    }

    private byte[] Read(string name)
    {
        using var file = File.OpenRead(archive);
        using var reader = new TarReader(file);
        while (reader.GetNextEntry() is { } entry)
        {
            if (entry.Name == name && entry.DataStream is { } content)
            {
                return BoundedInput.Bytes(content, name, maxBytes: 16 << 20);
            }
        }

        throw new CliException($"the archive of docker save has no {name}");
    }

    private void Write(Stream output, string manifest, HashSet<string> names)
    {
        using var file = File.OpenRead(archive);
        using var reader = new TarReader(file);
        using var writer = new TarWriter(output, leaveOpen: true);
        while (reader.GetNextEntry() is { } entry)
        {
            if (names.Contains(entry.Name))
            {
                writer.WriteEntry(entry);
            }
        }

        using var text = new MemoryStream(Encoding.UTF8.GetBytes(manifest));
        writer.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, ManifestName) { DataStream = text });
    }

    internal sealed record SavedFiles(string Config, List<string> Layers);

    internal sealed record SavedConfig([property: JsonPropertyName("rootfs")] SavedRoot Root);

    internal sealed record SavedRoot([property: JsonPropertyName("diff_ids")] List<string> LayerIds);
}
