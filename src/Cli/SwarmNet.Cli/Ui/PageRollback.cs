using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Ui;

/// <summary>What a service's rollback returns to. It needs no more rights than reading the service.</summary>
internal static class PageRollback
{
    /// <summary>The answer has one line for each change, and the <c>Version</c> of the service that they hold for.</summary>
    public static JsonObject Of(EngineService service)
    {
        var (now, then) = (service.Spec!, service.PreviousSpec ?? throw PageHttp.Refusal(409, "it has no previous configuration"));
        var (image, earlierImage) = (service.Image, then.TaskTemplate?.ContainerSpec?.Image);
        List<string> lines = [image == earlierImage ? $"The image stays {image}." : $"The image returns from {image} to {earlierImage}."];
        if (now.Mode?.Replicated?.Replicas != then.Mode?.Replicated?.Replicas)
        {
            lines.Add($"The replicas return from {service.Replicas} to {then.Mode?.Replicated?.Replicas}.");
        }

        // Only names are shown, because values may be passwords.
        var others = Differences(NodeOf(now), NodeOf(then), "").Except(["Image", "Replicas"]).ToList();
        if (others.Count > 0)
        {
            lines.Add($"These return too: {string.Join(", ", others)}.");
        }

        return new() { ["Text"] = string.Join('\n', lines), ["Version"] = service.VersionIndex };
    }

    private static JsonNode? NodeOf(ServiceSpec spec) => JsonSerializer.SerializeToNode(spec, EngineJson.Default.ServiceSpec);

    private static IEnumerable<string> Differences(JsonNode? now, JsonNode? then, string name)
    {
        if (now is JsonObject current && then is JsonObject earlier)
        {
            return current.Concat(earlier).Select(member => member.Key).Distinct().SelectMany(key => Differences(now[key], then[key], key));
        }

        return JsonNode.DeepEquals(now, then) ? [] : [name];
    }
}
