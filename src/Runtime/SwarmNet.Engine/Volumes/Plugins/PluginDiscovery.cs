using System.Text.Json;
using System.Text.Json.Nodes;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>Finds plugins as Docker does: <c>NAME.sock</c>, <c>NAME.spec</c> or <c>NAME.json</c>, directly or in a folder NAME.</summary>
internal sealed class PluginDiscovery(string socketFolder, IReadOnlyList<string> specFolders)
{
    private const int MaxPlugins = 64;
    private const int MaxSpecBytes = 64 << 10;

    public static Uri SocketUrl { get; } = new("http://plugin.moby.localhost");

    private IEnumerable<(string Folder, string Suffix)> Places =>
        specFolders.SelectMany(folder => new[] { (folder, ".spec"), (folder, ".json") }).Prepend((socketFolder, ".sock"));

    public IReadOnlyList<string> Names() =>
    [
        .. Places.SelectMany(place => Entries(place.Folder)
                .Select(entry => entry.EndsWith(place.Suffix, StringComparison.Ordinal) ? entry[..^place.Suffix.Length] : entry))
            .Distinct().Where(name => FileOf(name) is not null).Order(StringComparer.Ordinal).Take(MaxPlugins),
    ];

    /// <summary>The plugin's Unix socket, if it has one, and the base of its URLs.</summary>
    /// <exception cref="ContainerException">There is no such plugin, or its file cannot be used.</exception>
    public (string? Socket, Uri Url) Find(string name)
    {
        var file = FileOf(name)
            ?? throw new ContainerException($"error looking up volume plugin {name}: plugin \"{name}\" not found", ContainerError.NotFound);
        try
        {
            var address = file.EndsWith(".sock", StringComparison.Ordinal) ? "unix://" + file : Read(file);
            return address.Split("://", 2) switch
            {
                ["unix", var path] => (path, SocketUrl),
                ["tcp" or "http", var host] => (null, new Uri("http://" + host)),
                _ => throw new FormatException("its address must begin with unix://, tcp:// or http://"),
            };
        }
        catch (Exception e) when (e is IOException or FormatException or JsonException or InvalidOperationException or ArgumentException)
        {
            throw new ContainerException($"error looking up volume plugin {name}: {file}: {e.Message}", inner: e);
        }
    }

    private static IEnumerable<string> Entries(string folder)
    {
        try
        {
            return Directory.Exists(folder) ? Directory.GetFileSystemEntries(folder).Select(path => Path.GetFileName(path)) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static string Read(string file)
    {
        var text = new FileInfo(file).Length <= MaxSpecBytes ? File.ReadAllText(file) : throw new FormatException("it is over 64 KiB");
        if (file.EndsWith(".spec", StringComparison.Ordinal))
        {
            return text.Trim();
        }

        var spec = JsonNode.Parse(text, new JsonNodeOptions { PropertyNameCaseInsensitive = true });
        return spec?["TLSConfig"] is null ? (string?)spec?["Addr"] ?? ""
            : throw new FormatException("TLSConfig is not supported; let the plugin listen on a Unix socket");
    }

    private string? FileOf(string name) => name is "" or "." or ".." || name.Contains('/', StringComparison.Ordinal) ? null
        : Places.SelectMany(_ => new[] { "", name }, (place, inner) => Path.Join(place.Folder, inner, name + place.Suffix))
            .FirstOrDefault(File.Exists);
}
