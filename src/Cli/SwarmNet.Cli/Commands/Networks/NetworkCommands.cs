using System.Net;
using System.Text.Json;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm network ...</c>.</summary>
internal static class NetworkCommands
{
    private const string IngressWarning =
        "WARNING! Before removing the routing-mesh network, make sure all the nodes in your swarm run the same docker engine version. "
        + "Otherwise, removal may not be effective and functionality of newly create ingress networks will be impaired.\n"
        + "Are you sure you want to continue? [y/N] ";

    private static readonly Dictionary<string, string> s_headers = ListFormat.Titles(
        "ID=NETWORK ID,Name,Driver,Scope,IPv4,IPv6,Internal,Labels,CreatedAt");

    public static Command Group => new()
    {
        Use = "network",
        Short = "Manage networks",
        Commands =
        [
            new Command
            {
                Use = "connect [OPTIONS] NETWORK CONTAINER", Short = "Connect a container to a network",
                Flags = NetworkFlags.Connect, Run = Connect, Complete = NetworkNames,
            },
            new Command
            {
                Use = "create [OPTIONS] NETWORK", Short = "Create a network", Flags = NetworkFlags.Create, Run = Create,
                Example = "{0} network create --driver overlay --subnet 10.10.0.0/24 back",
            },
            new Command
            {
                Use = "disconnect [OPTIONS] NETWORK CONTAINER", Short = "Disconnect a container from a network",
                Flags = NetworkFlags.Disconnect, Complete = NetworkNames,
                Run = invocation =>
                {
                    invocation.Context.Client.Post(
                        $"/networks/{Query.Escape(invocation.Args[0])}/disconnect",
                        new() { Container = invocation.Args[1], Force = invocation.Flags.IsSet("force") },
                        EngineJson.Default.NetworkDisconnectParameters);
                    return 0;
                },
            },
            new Command
            {
                Use = "doctor [OPTIONS]", Short = "Compare this node's networks with its kernel, and repair differences",
                Flags = NetworkFlags.Doctor, Run = NetworkDoctor.Run,
                Long = "Compare this node's networks with its kernel, and repair differences.\n"
                    + "What they should be is compared with what the kernel has: links, addresses, routes, neighbours, forwarding\nentries, settings, "
                    + "and the tables of load balancing, published ports, name service and encryption.\n"
                    + "Then each task's resolver is asked, from inside the task, for the services on the task's networks: a wrong or\nmissing answer is told. "
                    + "Each node answers for itself: run the command on the node in question.\n"
                    + "Every node also repairs itself all the time; what is found here has happened since its last pass, or cannot be repaired.",
                Example = "{0} network doctor\n{0} network doctor --repair",
            },
            new Command
            {
                Use = "inspect [OPTIONS] NETWORK [NETWORK...]", Short = "Display detailed information on one or more networks",
                Flags = NetworkFlags.Inspect, Complete = NetworkNames,
                Run = invocation => InspectFormat.Write(invocation, invocation.Args, null, name => invocation.Context.Client.GetBytes(
                    $"/networks/{Query.Escape(name)}{(invocation.Flags.IsSet("verbose") ? "?verbose=true" : "")}")),
            },
            new Command
            {
                Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List networks", Flags = NetworkFlags.Ls, Run = Ls,
            },
            new Command
            {
                Use = "prune [OPTIONS]", Short = "Remove all unused networks", Flags = ContainerFlags.Prune, Run = Prune,
            },
            new Command
            {
                Use = "rm NETWORK [NETWORK...]", Aliases = ["remove"], Short = "Remove one or more networks",
                Flags = NetworkFlags.Rm, Run = Rm, Complete = NetworkNames,
            },
        ],
    };

    internal static IEnumerable<string> NetworkNames(CliContext context) =>
        context.Client.GetAll<EngineNetwork>("/networks").Select(network => network.Name);

    private static int Create(Invocation invocation)
    {
        var flags = invocation.Flags;
        var network = new NetworksCreateParameters
        {
            Name = invocation.Args[0],
            Driver = flags.Text("driver"),
            Scope = flags.Text("scope"),
            EnableIPv4 = flags.Changed("ipv4") ? flags.IsSet("ipv4") : null,
            EnableIPv6 = flags.Changed("ipv6") ? flags.IsSet("ipv6") : null,
            IPAM = new() { Driver = flags.Text("ipam-driver"), Options = KeyValue.ToDictionary(flags.List("ipam-opt")), Config = IpamConfig(flags) },
            Internal = flags.IsSet("internal"),
            Attachable = flags.IsSet("attachable"),
            Ingress = flags.IsSet("ingress"),
            ConfigOnly = flags.IsSet("config-only"),
            ConfigFrom = flags.Text("config-from").Length > 0 ? new() { Network = flags.Text("config-from") } : null,
            Options = KeyValue.ToDictionary(flags.List("opt")),
            Labels = Features.LabelFlag.Apply(Features.LabelFlag.OfNetwork, flags, KeyValue.ToDictionary(flags.List("label"))),
        };
        var request = JsonSerializer.SerializeToNode(network, EngineJson.Default.NetworksCreateParameters)!;
        var client = invocation.Context.Client;
        if (!client.Supports("1.44"))
        {
            // Old engines allow two networks of one name unless told not to.
            request["CheckDuplicate"] = true;
        }

        var created = client.Post<NetworksCreateResponse>("/networks/create", request);
        if (created.Warning is { Length: > 0 } warning)
        {
            invocation.Context.Error.WriteLine($"WARNING: {warning}");
        }

        invocation.Out.WriteLine(created.ID);
        return 0;
    }

    /// <summary>Subnets with the ranges, gateways and reserved addresses that lie in them.</summary>
    private static List<IPAMConfig> IpamConfig(FlagSet flags)
    {
        var subnets = flags.List("subnet");
        var ranges = flags.List("ip-range");
        var gateways = flags.List("gateway");
        if (subnets.Count < ranges.Count || subnets.Count < gateways.Count)
        {
            throw new CliException("every ip-range or gateway must have a corresponding subnet");
        }

        var configs = new Dictionary<string, (IPNetwork Network, IPAMConfig Config)>(StringComparer.Ordinal);
        foreach (var subnet in subnets)
        {
            var network = ParseSubnet(subnet);
            if (configs.Values.Any(other => other.Network.Contains(network.BaseAddress) || network.Contains(other.Network.BaseAddress)))
            {
                throw new CliException("multiple overlapping subnet configuration is not supported");
            }

            configs.Add(subnet, (network, new IPAMConfig { Subnet = subnet }));
        }

        foreach (var range in ranges)
        {
            var config = Of(ParseSubnet(range).BaseAddress) ?? throw new CliException($"no matching subnet for range {range}");
            config.IPRange = config.IPRange is { Length: > 0 } ? throw new CliException($"cannot configure multiple ranges ({range}, {config.IPRange}) on the same subnet ({config.Subnet})") : range;
        }

        foreach (var gateway in gateways)
        {
            var config = (IPAddress.TryParse(gateway, out var address) ? Of(address) : null) ?? throw new CliException($"no matching subnet for gateway {gateway}");
            config.Gateway = config.Gateway is { Length: > 0 } ? throw new CliException($"cannot configure multiple gateways ({gateway}, {config.Gateway}) for the same subnet ({config.Subnet})") : gateway;
        }

        foreach (var auxiliary in flags.List("aux-address"))
        {
            var name = KeyValue.Cut(auxiliary, out var text);
            var config = (IPAddress.TryParse(text, out var address) ? Of(address) : null) ?? throw new CliException($"no matching subnet for aux-address {text}");
            (config.AuxAddress ??= new Dictionary<string, string>())[name] = text!;
        }

        return [.. configs.Values.Select(item => item.Config)];

        IPAMConfig? Of(IPAddress address) => configs.Values.FirstOrDefault(item => item.Network.Contains(address)).Config;
    }

    private static IPNetwork ParseSubnet(string text)
    {
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || !IPAddress.TryParse(text[..slash], out var address) || !int.TryParse(text.AsSpan(slash + 1), out var bits))
        {
            throw new CliException($"invalid CIDR address: {text}");
        }

        // Docker takes 10.0.0.1/24 for 10.0.0.0/24; .NET's parser does not.
        var bytes = address.GetAddressBytes();
        for (var i = 0; i < bytes.Length; i++)
        {
            var keep = Math.Clamp(bits - (i * 8), 0, 8);
            bytes[i] &= (byte)(0xff00 >> keep);
        }

        return bits >= 0 && bits <= bytes.Length * 8 ? new IPNetwork(new IPAddress(bytes), bits) : throw new CliException($"invalid CIDR address: {text}");
    }

    private static int Ls(Invocation invocation)
    {
        var flags = invocation.Flags;
        var truncate = !flags.IsSet("no-trunc");
        var networks = invocation.Context.Client.GetAll<EngineNetwork>(Filters.FromFlag(flags).AppendTo("/networks"))
            .OrderBy(network => network.Name, NaturalOrder.Instance);
        ListFormat.Write(
            invocation, ListFormat.Asked(flags), "{{.ID}}\t{{.Name}}\t{{.Driver}}\t{{.Scope}}", s_headers,
            networks.Select(network => Row(network, truncate)));
        return 0;
    }

    private static TemplateRow Row(EngineNetwork network, bool truncate) => new("*network.networkContext")
    {
        ["ID"] = truncate ? GoText.ShortId(network.ID) : network.ID,
        ["Name"] = network.Name,
        ["Driver"] = network.Driver,
        ["Scope"] = network.Scope,
        ["IPv4"] = network.EnableIPv4 ? "true" : "false",
        ["IPv6"] = network.EnableIPv6 ? "true" : "false",
        ["Internal"] = network.Internal ? "true" : "false",
        ["Labels"] = Labels.Join(network.Labels),
        ["CreatedAt"] = PrettyTime.GoFormat(network.Created),
        Labels = Labels.Sorted(network.Labels),
    };

    private static int Rm(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var failed = false;
        foreach (var name in invocation.Args)
        {
            try
            {
                var path = $"/networks/{Query.Escape(name)}";
                if (IsIngress(client, path) && !Confirm(invocation, IngressWarning))
                {
                    continue;
                }

                client.Delete(path);
                invocation.Out.WriteLine(name);
            }
            catch (EngineException error) when (error.Status == 404 && invocation.Flags.IsSet("force"))
            {
                // Gone already, which is what was wanted.
            }
            catch (EngineException error)
            {
                invocation.Error.WriteLine(CommandRunner.Describe(error));
                failed = true;
            }
        }

        return failed ? throw new CliException("exit status 1") : 0;
    }

    private static bool IsIngress(EngineClient client, string path)
    {
        try
        {
            return client.Get<EngineNetwork>(path).Ingress;
        }
        catch (EngineException)
        {
            // The removal tells what is wrong.
            return false;
        }
    }

    private static int Prune(Invocation invocation) =>
        Pruning.Run(invocation, "network", "all custom networks not used by at least one container", Filters.FromFlag(invocation.Flags));

    /// <summary>Warns, and asks whether to go on.</summary>
    internal static bool Confirm(Invocation invocation, string warning)
    {
        invocation.Out.Write(warning + "\nAre you sure you want to continue? [y/N] ");
        invocation.Out.Flush();
        return BoundedInput.Line(invocation.Context).Equals("y", StringComparison.OrdinalIgnoreCase);
    }

    private static int Connect(Invocation invocation)
    {
        var flags = invocation.Flags;
        var endpoint = new EndpointSettings
        {
            Aliases = [.. flags.List("alias")],
            Links = [.. flags.List("link")],
            DriverOpts = KeyValue.ToDictionary(flags.List("driver-opt")),
            GwPriority = flags.Int("gw-priority"),
            IPAMConfig = flags.ChangedAny("ip", "ip6", "link-local-ip")
                ? new() { IPv4Address = flags.Text("ip"), IPv6Address = flags.Text("ip6"), LinkLocalIPs = flags.List("link-local-ip").ToListOrNull() }
                : null,
        };
        invocation.Context.Client.Post(
            $"/networks/{Query.Escape(invocation.Args[0])}/connect", new() { Container = invocation.Args[1], EndpointConfig = endpoint },
            EngineJson.Default.NetworkConnectParameters);
        return 0;
    }
}
