using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Projects.Probe;

/// <summary>A project, as <c>docker compose config</c> prints it, whose services all run the probe.</summary>
internal sealed class ProbedProject
{
    public const string Image = "localhost/probe";

    // These keys would choose another image, wait for a program that does not run, or hide the probe's output.
    private static readonly string[] s_droppedKeys =
        ["build", "platform", "pull_policy", "healthcheck", "logging", "runtime", "gpus", "post_start", "pre_stop"];

    private readonly JsonNode _model;

    /// <param name="json">The project.</param>
    /// <param name="folder">Its folder. A mount of any other path gets one below <paramref name="scratch"/> instead.</param>
    /// <param name="scratch">Stands for the root of the host.</param>
    public ProbedProject(string json, string folder, string scratch)
    {
        _model = JsonNode.Parse(json)!;
        foreach (var (_, service) in Services)
        {
            RunProbe(service);
            foreach (var mount in Items(service["volumes"]).Where(mount => $"{mount["type"]}" == "bind"))
            {
                var source = $"{mount["source"]}";
                var isOwn = source == folder || source.StartsWith($"{folder}/", StringComparison.Ordinal);

                // A socket must exist, and any file can stand for it.
                mount["source"] = isOwn ? source : source.EndsWith(".sock", StringComparison.Ordinal) ? "/etc/passwd" : scratch + source;
                mount["read_only"] = source.EndsWith(".sock", StringComparison.Ordinal) || $"{mount["read_only"]}" == "true";
            }
        }

        foreach (var resource in Values(_model["networks"]).Concat(Values(_model["volumes"])))
        {
            resource.Remove("external");
            resource.Remove("driver_opts");
        }
    }

    public string Name => $"{_model["name"]}";

    public IEnumerable<(string Name, JsonObject Keys)> Services =>
        _model["services"]!.AsObject().Select(service => (service.Key, service.Value!.AsObject()));

    /// <summary>Every name by which a program may look for a neighbour.</summary>
    public string[] Names => [.. Services.SelectMany(NamesOf).Distinct()];

    public string ContainerOf((string Name, JsonObject Keys) service) =>
        service.Keys["container_name"]?.ToString() ?? $"{Name}-{service.Name}-1";

    public override string ToString() => _model.ToJsonString();

    private static IEnumerable<JsonNode> Items(JsonNode? list) => list?.AsArray().OfType<JsonNode>() ?? [];

    private static IEnumerable<JsonObject> Values(JsonNode? map) => map?.AsObject().Select(entry => entry.Value).OfType<JsonObject>() ?? [];

    private static void RunProbe(JsonObject service)
    {
        Array.ForEach(s_droppedKeys, key => service.Remove(key));
        service["deploy"]?.AsObject().Remove("placement");
        service["image"] = Image;
        if (service["entrypoint"]?.ToJsonString().Contains("/.probe/", StringComparison.Ordinal) != true)
        {
            service["entrypoint"] = new JsonArray("/.probe/probe");
        }

        if (service["user"]?.ToString().Any(char.IsAsciiLetter) == true)
        {
            service["user"] = "1000";
        }

        foreach (var dependency in Values(service["depends_on"]))
        {
            dependency["condition"] = "service_started";
        }
    }

    private IEnumerable<string> NamesOf((string Name, JsonObject Keys) service) =>
    [
        service.Name, ContainerOf(service), .. Items(service.Keys["links"]).Select(link => $"{link}".Split(':')[^1]),
        .. Values(service.Keys["networks"]).SelectMany(network => Items(network["aliases"])).Select(alias => $"{alias}"),
        .. service.Keys["hostname"] is { } hostname ? [$"{hostname}"] : Array.Empty<string>(),
    ];
}
