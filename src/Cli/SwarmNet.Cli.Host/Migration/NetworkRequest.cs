using System.Net;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Specs;
using SwarmNet.Daemon;

namespace SwarmNet.Cli.Migration;

/// <summary>Decides whether a carried container finds one of its networks here, and how a local one is created again.</summary>
internal static class NetworkRequest
{
    private static readonly string[] s_fromConfiguration = ["IPAM", "Options", "Labels", "EnableIPv4", "EnableIPv6"];
    private static readonly string[] s_fields = ["Name", "Driver", "Internal", "Attachable", "ConfigFrom", .. s_fromConfiguration];

    public static bool IsLocal(Json network) => network.Text("Scope") == "local";

    public static IEnumerable<IPNetwork> Subnets(Json network) => network.Items("IPAM", "Config")
        .SelectMany(range => IPNetwork.TryParse(range.Text("Subnet"), out var subnet) ? [subnet] : (IPNetwork[])[]);

    public static JsonObject Of(Json network) => new(
        s_fields.Except(network.Text("ConfigFrom", "Network").Length > 0 ? s_fromConfiguration : [])
            .Where(field => network.At(field).Exists).Select(field => KeyValuePair.Create(field, JsonNode.Parse(network.At(field).Raw()))));

    /// <summary>Why a container could not be on one of Docker's networks here; null if it could.</summary>
    /// <param name="network">Docker's network; absent if Docker does not list it.</param>
    /// <param name="present">The daemon's networks.</param>
    /// <param name="findCollision">What else on the host has the addresses of a bridge network.</param>
    public static string? Refusal(Json network, List<Json> present, Func<Json, string?> findCollision)
    {
        var (name, configuration) = (network.Text("Name"), network.Text("ConfigFrom", "Network"));
        if (network.Text("Driver") is not ("bridge" or "overlay" or "macvlan" or "ipvlan"))
        {
            return network.Exists ? $"only Docker has the driver {network.Text("Driver")}" : "Docker does not list it";
        }

        if (configuration.Length > 0 && !present.Exists(other => other.Text("Name") == configuration))
        {
            return $"it needs the local network {configuration}. Create that with \"swarm network create\"";
        }

        if (DockerBridges.Has(network) && findCollision(network) is { } collision)
        {
            return $"its subnet overlaps with {collision}";
        }

        if (present.Find(other => other.Text("Name") == name) is { } namesake)
        {
            return IsLocal(network) && IsCopy(namesake, network) ? null
                : $"SwarmNet has another network of that name. Remove it with \"swarm network rm {name}\"";
        }

        return !IsLocal(network) ? null
            : present.Find(other => !other.IsTrue("ConfigOnly") && Overlap(other, network)) is { } overlapping
            ? $"its subnet overlaps with that of SwarmNet's network {overlapping.Text("Name")}"
            : EngineRehearsal.RefusalOfNetwork(Of(network));
    }

    /// <summary>The daemon may have added a gateway and default options.</summary>
    private static bool IsCopy(Json own, Json docker) =>
        own.Text("Driver") == docker.Text("Driver") && own.IsTrue("Internal") == docker.IsTrue("Internal")
        && Has(own.At("Options"), docker.At("Options"))
        && docker.Items("IPAM", "Config").TrueForAll(range => own.Items("IPAM", "Config").Exists(other => Has(other, range)));

    private static bool Has(Json whole, Json part) => part.Properties()
        .TrueForAll(field => field.Value.Text().Length == 0 || field.Value.Text() == whole.Text(field.Name));

    private static bool Overlap(Json a, Json b) =>
        Subnets(a).Any(one => Subnets(b).Any(other => one.Contains(other.BaseAddress) || other.Contains(one.BaseAddress)));
}
