using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Serialization;

namespace SwarmNet.Engine.Networks;

/// <summary>A network of this host alone.</summary>
public sealed record LocalNetwork
{
    /// <summary>64 hexadecimal digits.</summary>
    public required string Id { get; init; }

    /// <summary>Its name, of which there is one on this host.</summary>
    public required string Name { get; init; }

    /// <summary><c>bridge</c>, <c>macvlan</c>, <c>ipvlan</c>, <c>host</c> or <c>null</c>.</summary>
    public required string Driver { get; init; }

    /// <summary>When it was made.</summary>
    public DateTimeOffset Created { get; init; }

    /// <summary>Its addresses in CIDR notation; empty where there are none.</summary>
    public string Subnet { get; init; } = "";

    /// <summary>The host's own address in it; may be empty.</summary>
    public string Gateway { get; init; } = "";

    /// <summary>The part of them of which containers get one that ask for none; empty for all.</summary>
    public string IPRange { get => field ?? ""; init; }

    /// <summary>Its IPv6 addresses in CIDR notation, which containers have beside the others; empty where there are none.</summary>
    public string IPv6Subnet { get => field ?? ""; init; }

    /// <summary>As <see cref="IPRange"/>.</summary>
    public string IPv6Range { get => field ?? ""; init; }

    /// <summary>An IPv6 address that no container gets; may be empty.</summary>
    public string IPv6Gateway { get => field ?? ""; init; }

    /// <summary>Addresses that no container gets, because others have them: by the others' names.</summary>
    public IReadOnlyDictionary<string, string> AuxiliaryAddresses { get => field ?? new Dictionary<string, string>(); init; }

    /// <summary>It has no way out.</summary>
    public bool IsInternal { get; init; }

    /// <summary>A sentence for each of its options that has no effect.</summary>
    public IEnumerable<string> Warnings() => Driver == "bridge" ? BridgeOptions.Warnings(Options) : [];

    /// <summary>Only stored and shown: every container can join a local network.</summary>
    public bool IsAttachable { get; init; }

    /// <summary>Nobody can be on it: other networks take their addresses and options from it.</summary>
    public bool IsConfigOnly { get; init; }

    /// <summary>Name of the network that it has its addresses and options from; may be empty.</summary>
    public string ConfigFrom { get => field ?? ""; init; }

    /// <summary>Options of its driver.</summary>
    public IReadOnlyDictionary<string, string> Options { get; init; } = new Dictionary<string, string>();

    /// <summary>Labels.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>It is there on every host, and cannot be removed.</summary>
    [JsonIgnore]
    public bool IsPredefined => Name is "bridge" or "host" or "none";

    /// <summary>Its containers are on the host's own LAN.</summary>
    [JsonIgnore]
    public bool IsLan => Driver is "macvlan" or "ipvlan";

    /// <summary>This network with what its configuration network has.</summary>
    /// <param name="all">The networks of this host.</param>
    /// <exception cref="ContainerException">There is no such configuration among them.</exception>
    public LocalNetwork Configured(IEnumerable<LocalNetwork> all) =>
        all.FirstOrDefault(n => n.IsConfigOnly && n.Name == ConfigFrom) is not { } config
            ? throw new ContainerException($"configuration network \"{ConfigFrom}\" does not exist", ContainerError.NotFound)
            : config with { Id = Id, Name = Name, Driver = Driver, IsInternal = IsInternal, IsConfigOnly = false, ConfigFrom = ConfigFrom };

    /// <summary>An IPv6 subnet that nobody else has: unique local addresses (RFC 4193 §3.2).</summary>
    public static string FreeIPv6Subnet()
    {
        var random = RandomNumberGenerator.GetBytes(5);
        return $"{new IPAddress([0xFD, .. random, .. new byte[10]])}/64";
    }
}

/// <summary>Serializers made at build time.</summary>
[JsonSerializable(typeof(LocalNetwork))]
internal sealed partial class LocalNetworkJson : JsonSerializerContext;
