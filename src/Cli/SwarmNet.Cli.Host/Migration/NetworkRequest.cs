using System.Net;
using System.Text.Json.Nodes;
using SwarmNet.Daemon;

namespace SwarmNet.Cli.Migration;

/// <summary>Decides whether a carried container finds one of its networks here, and how a local one is created again.</summary>
internal static class NetworkRequest
{
    private static readonly string[] s_fromConfiguration = ["IPAM", "Options", "Labels", "EnableIPv4", "EnableIPv6"];
    private static readonly string[] s_fields = ["Name", "Driver", "Internal", "Attachable", "ConfigFrom", .. s_fromConfiguration];

    public static bool IsLocal(EngineNetwork network) => network.Scope == "local";

    public static IEnumerable<IPNetwork> Subnets(EngineNetwork network) => (network.IPAM.Config ?? [])
        .SelectMany(range => IPNetwork.TryParse(range.Subnet, out var subnet) ? [subnet] : (IPNetwork[])[]);

    public static JsonObject Of(EngineNetwork network)
    {
        var request = new JsonObject(s_fields.Except(network.ConfigFrom.Network.Length > 0 ? s_fromConfiguration : [])
            .Where(field => network.Answer.At(field).Exists)
            .Select(field => KeyValuePair.Create(field, JsonNode.Parse(network.Answer.At(field).Raw()))));
        foreach (var range in (request["IPAM"]?["Config"] as JsonArray ?? []).Where(range => range?["Gateway"] is not null))
        {
            range!["Gateway"] = AddressOf((string?)range["Gateway"]);
        }

        return request;
    }

    /// <summary>Why a container could not be on one of Docker's networks here; null if it could.</summary>
    /// <param name="network">Docker's network; empty if Docker does not list it.</param>
    /// <param name="present">The daemon's networks.</param>
    /// <param name="findCollision">What else on the host has the addresses of a bridge network.</param>
    public static string? Refusal(EngineNetwork network, List<EngineNetwork> present, Func<EngineNetwork, string?> findCollision)
    {
        var (name, configuration) = (network.Name, network.ConfigFrom.Network);
        if (network.Driver is not ("bridge" or "overlay" or "macvlan" or "ipvlan"))
        {
            return network.Answer.Exists ? $"only Docker has the driver {network.Driver}" : "Docker does not list it";
        }

        if (configuration.Length > 0 && !present.Exists(other => other.Name == configuration))
        {
            return $"it needs the local network {configuration}. Create that with \"swarm network create\"";
        }

        if (DockerBridges.Has(network) && findCollision(network) is { } collision)
        {
            return $"its subnet overlaps with {collision}";
        }

        if (present.Find(other => other.Name == name) is { } namesake)
        {
            return IsLocal(network) && IsCopy(namesake, network) ? null
                : $"SwarmNet has another network of that name. Remove it with \"swarm network rm {name}\"";
        }

        return !IsLocal(network) ? null
            : present.Find(other => !other.ConfigOnly && Overlap(other, network)) is { } overlapping
            ? $"its subnet overlaps with that of SwarmNet's network {overlapping.Name}"
            : EngineRehearsal.RefusalOfNetwork(Of(network));
    }

    /// <summary>The daemon may have added a gateway and default options.</summary>
    private static bool IsCopy(EngineNetwork own, EngineNetwork docker) =>
        own.Driver == docker.Driver && own.Internal == docker.Internal
        && docker.Options.Entries.All(option => Agrees(own.Options.ValueOf(option.Key), option.Value))
        && (docker.IPAM.Config ?? []).All(range => (own.IPAM.Config ?? []).Any(other =>
            Agrees(other.Subnet, range.Subnet) && Agrees(other.IPRange, range.IPRange)
            && Agrees(other.Gateway, AddressOf(range.Gateway))));

    /// <summary>Docker 27 lists an IPv6 gateway with a prefix length.</summary>
    private static string? AddressOf(string? gateway) => gateway?.Split('/')[0];

    private static bool Agrees(string? own, string? docker) => string.IsNullOrEmpty(docker) || own == docker;

    private static bool Overlap(EngineNetwork a, EngineNetwork b) =>
        Subnets(a).Any(one => Subnets(b).Any(other => one.Contains(other.BaseAddress) || other.Contains(one.BaseAddress)));
}
