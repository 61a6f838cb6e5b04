using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>A network of this node alone, as <c>GET /networks</c> shows it.</summary>
internal static class LocalNetworkJson
{
    /// <summary>Writes it.</summary>
    /// <param name="json">Where.</param>
    /// <param name="network">The network.</param>
    /// <param name="containers">Who is on it.</param>
    public static void Write(Utf8JsonWriter json, LocalNetwork network, IEnumerable<ContainerRecord> containers)
    {
        json.WriteStartObject();
        json.WriteString("Name", network.Name);
        json.WriteString("Id", network.Id);
        json.WriteString("Created", GoTime.Format(network.Created));
        json.WriteString("Scope", "local");
        json.WriteString("Driver", network.Driver);
        json.WriteBoolean("EnableIPv6", network.IPv6Subnet.Length > 0);
        json.WriteStartObject("IPAM");
        json.WriteString("Driver", "default");
        json.WriteNull("Options");
        json.WriteStartArray("Config");
        if (network.Subnet.Length > 0)
        {
            json.WriteStartObject();
            json.WriteString("Subnet", network.Subnet);
            json.StringIfAny("IPRange", network.IPRange);
            json.StringIfAny("Gateway", network.Gateway);
            json.MapIfAny("AuxiliaryAddresses", network.AuxiliaryAddresses);
            json.WriteEndObject();
        }

        if (network.IPv6Subnet.Length > 0)
        {
            json.WriteStartObject();
            json.WriteString("Subnet", network.IPv6Subnet);
            json.StringIfAny("IPRange", network.IPv6Range);
            json.StringIfAny("Gateway", network.IPv6Gateway);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.WriteBoolean("Internal", network.IsInternal);
        json.WriteBoolean("Attachable", false);
        json.WriteBoolean("Ingress", false);
        json.WriteStartObject("ConfigFrom");
        json.WriteString("Network", network.ConfigFrom);
        json.WriteEndObject();
        json.WriteBoolean("ConfigOnly", network.IsConfigOnly);
        json.WriteStartObject("Containers");
        foreach (var container in containers)
        {
            var endpoint = container.Endpoints.First(e => e.NetworkId == network.Id);
            json.WriteStartObject(container.Id);
            json.WriteString("Name", container.Name);
            json.WriteString("EndpointID", container.Id);
            json.WriteString("MacAddress", endpoint.MacAddress);
            json.WriteString("IPv4Address", endpoint.Addresses.FirstOrDefault(""));
            json.WriteString("IPv6Address", endpoint.Addresses.ElementAtOrDefault(1) ?? "");
            json.WriteEndObject();
        }

        json.WriteEndObject();
        json.Map("Options", network.Options);
        json.Map("Labels", network.Labels);
        json.WriteEndObject();
    }
}
