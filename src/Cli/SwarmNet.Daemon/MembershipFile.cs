using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Linux;

namespace SwarmNet.Daemon;

/// <summary>That this node is in a swarm, and by which addresses: written last when it enters, removed first when it leaves.</summary>
internal sealed record MembershipFile
{
    public required string ListenAddr { get; init; }

    /// <summary>Where other nodes reach this node's manager; gossip uses the same address.</summary>
    public required string AdvertiseAddr { get; init; }

    /// <summary>Where other nodes send tunnel packets.</summary>
    public required string DataPathAddr { get; init; }

    /// <summary>The source address of this node's tunnel packets, which differs from <see cref="DataPathAddr"/> behind NAT.</summary>
    public required string LocalAddr { get; init; }

    public required bool IsManager { get; init; }

    /// <summary>
    /// Those of the addresses that the host itself must have. Null in a file of an earlier release: see <see cref="AddressFollower"/>.
    /// </summary>
    public IReadOnlyList<OwnAddress>? OwnAddresses { get; init; }

    /// <summary>The managers as they were named at the join, perhaps by DNS names that still lead to them after a move.</summary>
    public IReadOnlyList<string>? JoinAddrs { get; init; }

    /// <summary>Whether this node was a Docker Engine, whose tasks it has taken over.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsMigrated { get; init; }

    /// <summary>Whether this process has changed the advertised address, so that the other nodes do not know it yet.</summary>
    [JsonIgnore]
    public bool HasMoved { get; init; }

    /// <summary>Whether this process has restored a manager at its former address, to which the other nodes will return.</summary>
    [JsonIgnore]
    public bool IsRestoredInPlace { get; init; }

    [JsonIgnore]
    public IPAddress AdvertiseAddress => IPEndPoint.Parse(AdvertiseAddr).Address;

    /// <summary>Where this host itself reaches its manager.</summary>
    [JsonIgnore]
    public string LocalManagerAddr => IPEndPoint.Parse(ListenAddr) is var listen && NodeAddresses.IsUnspecified(listen.Address)
        ? new IPEndPoint(IPAddress.Loopback, listen.Port).ToString()
        : ListenAddr;

    /// <summary>Where a manager listens. As in Docker 0.0.0.0 is every address of the host, of both families.</summary>
    [JsonIgnore]
    public IPEndPoint ListenEndPoint => IPEndPoint.Parse(ListenAddr) is { Address: var address } listen && address.Equals(IPAddress.Any) && Socket.OSSupportsIPv6
        ? new IPEndPoint(IPAddress.IPv6Any, listen.Port)
        : IPEndPoint.Parse(ListenAddr);

    internal HostAddresses Addresses => new(
        AdvertiseAddress, IPAddress.Parse(DataPathAddr), IPAddress.Parse(LocalAddr), IPEndPoint.Parse(ListenAddr).Address,
            HostAddress.IsOwn)
    {
        SourceToward = HostAddress.Toward,
    };

    public static string PathIn(string swarmState) => Path.Combine(swarmState, "membership.json");

    /// <summary>Null when the node is in no swarm. Throws <see cref="InvalidDataException"/> for a file that cannot be read.</summary>
    public static MembershipFile? Load(string swarmState)
    {
        var path = PathIn(swarmState);
        if (!StoredPath.IsFile(path))
        {
            return null;
        }

        try
        {
            var file = JsonSerializer.Deserialize(File.ReadAllText(path), MembershipJson.Default.MembershipFile);
            return file?.OwnAddresses?.Any(own => !IPAddress.TryParse(own?.Address, out _)) == true
                ? throw new JsonException("OwnAddresses has something other than an IP address")
                : file;
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"{path} is damaged ({e.Message}): restore it from a backup, or let this node leave by force (swarm leave --force) and join again", e);
        }
    }

    /// <summary>The first of <see cref="OwnAddresses"/> that the host does not have now; null when it has all.</summary>
    public string? MissingAddress() => OwnAddresses?.FirstOrDefault(own => !HostAddress.IsOwn(IPAddress.Parse(own.Address)))?.Address;

    public void Save(string swarmState)
    {
        Directory.CreateDirectory(swarmState);
        DurableFile.Replace(PathIn(swarmState), JsonSerializer.SerializeToUtf8Bytes(this, MembershipJson.Default.MembershipFile), DurableFile.Public);
    }
}

[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(MembershipFile))]
internal sealed partial class MembershipJson : JsonSerializerContext;
