using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>A network of a new container: the value of <c>--network</c>.</summary>
/// <param name="Name">Of the network, or a mode such as <c>host</c>.</param>
/// <param name="Endpoint">How the container is on it.</param>
internal sealed record ContainerNetwork(string Name, EndpointSettings Endpoint)
{
    private const string Default = "default";

    private EndpointIPAMConfig Addresses => Endpoint.IPAMConfig ??= new();

    /// <summary>Made by a user, unlike the modes: only such a network has names in it.</summary>
    private bool IsUserDefined => Name is not (Default or "bridge" or "host" or "none") && !Name.StartsWith("container:", StringComparison.Ordinal);

    /// <summary>Reads a name, or <c>name=net,alias=web,ip=10.0.0.9</c>.</summary>
    public static ContainerNetwork Parse(string text)
    {
        var result = new ContainerNetwork("", new());
        var network = NetworkParser.Parse(text, result.Take);
        result.Endpoint.Aliases = network.Aliases;
        result.Endpoint.DriverOpts = network.DriverOpts;
        return result with { Name = network.Target! };
    }

    /// <summary>The mode of the container, and its endpoints by the networks' names.</summary>
    public static (string Mode, JsonObject Endpoints) FromFlags(FlagSet flags)
    {
        var networks = flags.List("network").Concat(flags.List("net")).Select(Parse).ToList();
        if (networks.Count == 0)
        {
            networks.Add(new ContainerNetwork(Default, new()));
        }

        // The flags of before networks had options mean the first one.
        networks[0].Take(flags);
        var endpoints = new JsonObject();
        foreach (var network in networks)
        {
            if (network.Endpoint.Aliases is not null && !network.IsUserDefined)
            {
                throw new CliException("network-scoped aliases are only supported for user-defined networks");
            }

            // One network with nothing said of it is the mode alone.
            if (networks.Count > 1 || network.Endpoint is not { Aliases: null, DriverOpts: null, IPAMConfig: null, MacAddress: null or "" })
            {
                Add(endpoints, network);
            }
        }

        return networks.Exists(network => network.IsUserDefined) && !networks.TrueForAll(network => network.IsUserDefined)
            ? throw new CliException("conflicting options: cannot attach both user-defined and non-user-defined network-modes")
            : (networks[0].Name, endpoints);
    }

    private static void Add(JsonObject endpoints, ContainerNetwork network)
    {
        if (!endpoints.TryAdd(network.Name, JsonSerializer.SerializeToNode(network.Endpoint, EngineJson.Default.EndpointSettings)))
        {
            throw new CliException($"network {GoText.Quote(network.Name)} is specified multiple times");
        }
    }

    private bool Take(string key, string value)
    {
        switch (key)
        {
            case "ip":
                Addresses.IPv4Address = value;
                return true;
            case "ip6":
                Addresses.IPv6Address = value;
                return true;
            case "mac-address":
                Endpoint.MacAddress = value;
                return true;
            case "link-local-ip":
                (Addresses.LinkLocalIPs ??= []).Add(value);
                return true;
            default:
                return false;
        }
    }

    private void Take(FlagSet flags)
    {
        if (flags.List("network-alias").ToListOrNull() is { } aliases)
        {
            Refuse(Endpoint.Aliases is not null, "--network-alias and per-network alias");
            Endpoint.Aliases = aliases;
        }

        if (flags.Text("ip") is { Length: > 0 } ip)
        {
            Refuse(Endpoint.IPAMConfig?.IPv4Address is not null, "--ip and per-network IPv4 address");
            Addresses.IPv4Address = ip;
        }

        if (flags.Text("ip6") is { Length: > 0 } ip6)
        {
            Refuse(Endpoint.IPAMConfig?.IPv6Address is not null, "--ip6 and per-network IPv6 address");
            Addresses.IPv6Address = ip6;
        }

        if (flags.Text("mac-address") is { Length: > 0 } mac)
        {
            Refuse(Endpoint.MacAddress is { Length: > 0 }, "--mac-address and per-network MAC address");
            Endpoint.MacAddress = mac;
        }

        if (flags.List("link-local-ip").ToListOrNull() is { } linkLocal)
        {
            Refuse(Endpoint.IPAMConfig?.LinkLocalIPs is not null, "--link-local-ip and per-network link-local IP addresses");
            Addresses.LinkLocalIPs = linkLocal;
        }
    }

    private static void Refuse(bool isTwice, string what)
    {
        if (isTwice)
        {
            throw new CliException($"conflicting options: cannot specify both {what}");
        }
    }
}
