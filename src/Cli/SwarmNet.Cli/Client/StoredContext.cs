using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Client;

/// <summary>A context in memory. Fields and endpoints that other programs have added are kept.</summary>
/// <param name="Meta">The content of <c>meta.json</c>.</param>
/// <param name="Tls">Certificates and keys by relative path, such as <c>docker/ca.pem</c>.</param>
internal sealed record StoredContext(JsonObject Meta, Dictionary<string, byte[]> Tls)
{
    public const string MetaName = "meta.json";

    public string Description
    {
        get => View.Text("Metadata", nameof(Description));
        set => Section("Metadata")[nameof(Description)] = value;
    }

    public string Host => View.Text("Endpoints", "docker", nameof(Host));

    private Json View => Json.Parse(Meta.ToJsonString());

    /// <summary>A context for an engine. The files that <paramref name="tls"/> names are read.</summary>
    public static StoredContext Of(string host, EngineTls? tls)
    {
        var endpoint = new JsonObject { [nameof(Host)] = host, ["SkipTLSVerify"] = tls is { Verify: false } };
        (string Name, string? Path)[] files = [("ca", tls?.Authority), ("cert", tls?.Certificate), ("key", tls?.Key)];
        return new(
            new JsonObject { ["Name"] = "", ["Metadata"] = new JsonObject(), ["Endpoints"] = new JsonObject { ["docker"] = endpoint } },
            files.Where(file => file.Path is not null)
                .ToDictionary(file => $"docker/{file.Name}.pem", file => BoundedInput.Bytes(file.Path!)));
    }

    public static JsonObject MetaOf(Json meta, string source) => meta.ValueKind == JsonValueKind.Object
        ? meta.ToNode()
        : throw new CliException($"invalid context: {source} holds no JSON object");

    /// <summary>Takes the Docker endpoint of another context, with its certificates.</summary>
    public void UseEndpointOf(StoredContext other)
    {
        Section("Endpoints")["docker"] = other.Section("Endpoints")["docker"]?.DeepClone();
        foreach (var file in Tls.Keys.Where(IsDockers).ToList())
        {
            Tls.Remove(file);
        }

        foreach (var file in other.Tls.Keys.Where(IsDockers))
        {
            Tls[file] = other.Tls[file];
        }

        static bool IsDockers(string file) => file.StartsWith("docker/", StringComparison.Ordinal);
    }

    private JsonObject Section(string name)
    {
        if (Meta[name] is not JsonObject section)
        {
            Meta[name] = section = [];
        }

        return section;
    }
}
