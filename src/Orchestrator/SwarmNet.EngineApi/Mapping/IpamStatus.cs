using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>
/// A network's <c>Status</c> since API 1.52: how many addresses of each subnet are in use, and how many are left to give out.
/// </summary>
internal static class IpamStatus
{
    /// <summary>Writes the member; <paramref name="used"/> are the endpoints' addresses, with or without a prefix length.</summary>
    public static void Write(Utf8JsonWriter json, IEnumerable<IPAMConfig> subnets, IEnumerable<string> used)
    {
        json.WriteStartObject("Status");
        json.WriteStartObject("IPAM");
        var all = subnets.Where(config => config.Subnet.Length > 0).ToList();
        if (all.Count > 0)
        {
            json.WriteStartObject("Subnets");
            all.ForEach(config => Write(json, config, used));
            json.WriteEndObject();
        }

        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, IPAMConfig config, IEnumerable<string> used)
    {
        var subnet = IPNetwork.Parse(config.Subnet);
        var range = config.Range.Length > 0 ? IPNetwork.Parse(config.Range) : subnet;
        var taken = used.Concat(config.Reserved.Values).Append(config.Gateway)
            .Select(text => IPAddress.TryParse(text.Split('/')[0], out var address) ? address : null)
            .OfType<IPAddress>().Where(subnet.Contains).ToHashSet();

        // As in Docker, the subnet's own address and the broadcast address count as used.
        var isIPv4 = subnet.BaseAddress.AddressFamily == AddressFamily.InterNetwork;
        taken.Add(subnet.BaseAddress);
        if (isIPv4)
        {
            var bytes = subnet.BaseAddress.GetAddressBytes();
            taken.Add(new([.. bytes.Select((value, i) => (byte)(value | (0xFF >> Math.Clamp(subnet.PrefixLength - (8 * i), 0, 8))))]));
        }

        var size = UInt128.One << Math.Min((isIPv4 ? 32 : 128) - range.PrefixLength, 127);
        json.WriteStartObject(config.Subnet);
        json.WriteNumber("IPsInUse", taken.Count);
        json.WriteNumber("DynamicIPsAvailable", ulong.CreateSaturating(size - (uint)taken.Count(range.Contains)));
        json.WriteEndObject();
    }
}
