using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the network commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class NetworkFlags
{
    public static void Create(FlagSet flags)
    {
        flags.Bool("attachable", "", "Enable manual container attachment");
        flags.Add("aux-address", "", FlagKind.Map, "map", "Auxiliary IPv4 or IPv6 addresses used by Network driver (default map[])");
        flags.AddText("config-from", "The network from which to copy the configuration");
        flags.Bool("config-only", "", "Create a configuration only network");
        flags.AddText("driver,d", "Driver to manage the Network", "bridge");
        flags.AddStrings("gateway", "IPv4 or IPv6 Gateway for the master subnet");
        flags.Bool("ingress", "", "Create swarm routing-mesh network");
        flags.Bool("internal", "", "Restrict external access to the network");
        flags.AddStrings("ip-range", "Allocate container ip from a sub-range");
        flags.AddText("ipam-driver", "IP Address Management Driver", "default");
        flags.Add("ipam-opt", "", FlagKind.Map, "map", "Set IPAM driver specific options (default map[])");
        flags.Bool("ipv4", "", "Enable or disable IPv4 address assignment (default true)", true);
        flags.Bool("ipv6", "", "Enable or disable IPv6 address assignment");
        flags.AddList("label", "Set metadata on a network", FlagChecks.Label);
        Features.LabelFlag.Declare(Features.LabelFlag.OfNetwork, flags);
        flags.Add("opt", "o", FlagKind.Map, "map", "Set driver specific options (default map[])");
        flags.AddText("scope", "Control the network's scope");
        flags.AddStrings("subnet", "Subnet in CIDR format that represents a network segment");
    }

    public static void Ls(FlagSet flags)
    {
        flags.AddFilter("Provide filter values (e.g. \"driver=bridge\")");
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("no-trunc", "", "Do not truncate the output");
        flags.Bool("quiet", "q", "Only display network IDs");
    }

    public static void Inspect(FlagSet flags)
    {
        flags.AddText("format,f", FlagTexts.InspectFormat);
        flags.Bool("verbose", "v", "Verbose output for diagnostics");
    }

    public static void Rm(FlagSet flags) => flags.Bool("force", "f", "Do not error if the network does not exist");

    public static void Connect(FlagSet flags)
    {
        flags.AddStrings("alias", "Add network-scoped alias for the container");
        flags.AddStrings("driver-opt", "driver options for the network");
        flags.AddInt("gw-priority", "Highest gw-priority provides the default gateway. Accepts positive and negative values.");
        flags.AddText("ip", "IPv4 address (e.g., \"172.30.100.104\")");
        flags.AddText("ip6", "IPv6 address (e.g., \"2001:db8::33\")");
        flags.AddList("link", "Add link to another container");
        flags.AddStrings("link-local-ip", "Add a link-local address for the container");
    }

    public static void Doctor(FlagSet flags)
    {
        flags.Bool("repair", "", "Repair differences");
        flags.Bool("quiet", "q", "Only display differences");
    }

    public static void Disconnect(FlagSet flags) => flags.Bool("force", "f", "Force the container to disconnect from a network");
}
