using System.Text.Json.Nodes;
using SwarmNet.Engine.Networks;
using static SwarmNet.DockerEngine.EngineMessage;

namespace SwarmNet.DockerEngine;

/// <summary>What the engine says of its networks (<c>GET /networks</c>).</summary>
internal static class NetworkAnswer
{
    /// <summary>The configuration networks among them, each with its first subnet of either family.</summary>
    public static List<LocalNetwork> ReadConfigurations(JsonNode? list) =>
        [.. (list as JsonArray ?? []).OfType<JsonObject>().Where(network => network["ConfigOnly"]?.GetValue<bool>() == true).Select(Read)];

    private static LocalNetwork Read(JsonObject json)
    {
        var families = (json["IPAM"]?["Config"] as JsonArray ?? []).ToLookup(range => Text(range?["Subnet"]).Contains(':', StringComparison.Ordinal));
        var (range, range6) = (families[false].FirstOrDefault(), json["EnableIPv6"]?.GetValue<bool>() == true ? families[true].FirstOrDefault() : null);
        return new LocalNetwork
        {
            Id = Text(json["Id"]),
            Name = Text(json["Name"]),
            Driver = "null",
            IsConfigOnly = true,
            Subnet = Text(range?["Subnet"]),
            Gateway = Text(range?["Gateway"]),
            IPRange = Text(range?["IPRange"]),
            AuxiliaryAddresses = TextsOf(range?["AuxiliaryAddresses"]),
            IPv6Subnet = Text(range6?["Subnet"]),
            IPv6Gateway = Text(range6?["Gateway"]),
            IPv6Range = Text(range6?["IPRange"]),
            Options = TextsOf(json["Options"]),
        };
    }
}
