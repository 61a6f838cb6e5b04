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
    /// <param name="withIPv4">Add <c>EnableIPv4</c>, as since API 1.48.</param>
    /// <param name="withStatus">Add <c>Status</c>, as since API 1.52.</param>
    public static void Write(
        Utf8JsonWriter json, LocalNetwork network, IEnumerable<ContainerRecord> containers, bool withIPv4, bool withStatus = false)
    {
        json.WriteStartObject();
        json.WriteString("Name", network.Name);
        json.WriteString("Id", network.Id);
        json.WriteString("Created", GoTime.Format(network.Created));
        json.WriteString("Scope", "local");
        json.WriteString("Driver", network.Driver);
        json.TrueIfSet("EnableIPv4", withIPv4);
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
        json.WriteBoolean("Attachable", network.IsAttachable);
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
        if (withStatus)
        {
            Protocol.IPAMConfig[] subnets =
            [
                new() { Subnet = network.Subnet, Range = network.IPRange, Gateway = network.Gateway },
                new() { Subnet = network.IPv6Subnet, Range = network.IPv6Range, Gateway = network.IPv6Gateway },
            ];
            var used = containers.SelectMany(user => user.Endpoints).Where(end => end.NetworkId == network.Id)
                .SelectMany(end => end.Addresses);
            IpamStatus.Write(json, network.IsConfigOnly ? [] : subnets, [.. used, .. network.AuxiliaryAddresses.Values]);
        }

        json.WriteEndObject();
    }
}
