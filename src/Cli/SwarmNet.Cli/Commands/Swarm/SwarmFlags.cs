using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the swarm commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class SwarmFlags
{
    public static void Init(FlagSet flags)
    {
        Addresses(flags);
        flags.Bool("allow-privileged", "", "Allow services to be privileged and to have host devices");
        Settings(flags);
        flags.Bool("autolock", "", "Enable manager autolocking (requiring an unlock key to start a stopped manager)");
        flags.AddText("availability", "Availability of the node (\"active\", \"pause\", \"drain\")", "active");
        flags.AddDuration("cert-expiry", "Validity period for node certificates (ns|us|ms|s|m|h)", "2160h0m0s");
        flags.Add(
            "data-path-port", "", FlagKind.UInt32, "uint32",
            "Port number to use for data path traffic (1024 - 49151). If no value is set or is set to 0, the default port (4789) is used.");
        flags.AddList("default-addr-pool", "default address pool in CIDR format (default [])", FlagChecks.Subnets, "ipNetSlice");
        flags.Add(
            "default-addr-pool-mask-length", "", FlagKind.UInt32, "uint32",
            "default address pool subnet mask length (default 24)", "24");
        flags.AddList("external-ca", "Specifications of one or more certificate signing endpoints", FlagChecks.ExternalCa, "external-ca");
        flags.Bool("force-new-cluster", "", "Force create a new cluster from current state");
    }

    public static void Join(FlagSet flags)
    {
        Addresses(flags);
        flags.AddText("availability", "Availability of the node (\"active\", \"pause\", \"drain\")", "active");
        flags.AddText("token", "Token for entry into the swarm");
    }

    public static void JoinToken(FlagSet flags)
    {
        flags.Bool("quiet", "q", "Only display token");
        flags.Bool("rotate", "", "Rotate join token");
    }

    public static void Leave(FlagSet flags) => flags.Bool("force", "f", "Force this node to leave the swarm, ignoring warnings");

    public static void Restore(FlagSet flags)
    {
        Addresses(flags);
        flags.Bool("force", "f", "Restore even while the swarm of the backup still answers somewhere");
    }

    public static void Update(FlagSet flags)
    {
        flags.Bool("allow-privileged", "", "Allow services to be privileged and to have host devices (true|false)");
        Settings(flags);
        flags.Bool("autolock", "", "Change manager autolocking setting (true|false)");
        flags.AddDuration("cert-expiry", "Validity period for node certificates (ns|us|ms|s|m|h)", "2160h0m0s");
        flags.AddList("external-ca", "Specifications of one or more certificate signing endpoints", FlagChecks.ExternalCa, "external-ca");
    }

    public static void UnlockKey(FlagSet flags)
    {
        flags.Bool("quiet", "q", "Only display token");
        flags.Bool("rotate", "", "Rotate unlock key");
    }

    public static void Ca(FlagSet flags)
    {
        flags.AddText(
            "ca-cert", "Path to the PEM-formatted root CA certificate to use for the new cluster",
            check: FlagChecks.PemFile, type: "pem-file");
        flags.AddText(
            "ca-key", "Path to the PEM-formatted root CA key to use for the new cluster", check: FlagChecks.PemFile, type: "pem-file");
        flags.AddDuration("cert-expiry", "Validity period for node certificates (ns|us|ms|s|m|h)", "2160h0m0s");
        flags.Bool("detach", "d", "Exit immediately instead of waiting for the root rotation to converge");
        flags.AddList("external-ca", "Specifications of one or more certificate signing endpoints", FlagChecks.ExternalCa, "external-ca");
        flags.Bool("quiet", "q", "Suppress progress output");
        flags.Bool("rotate", "", "Rotate the swarm CA - if no certificate or key are provided, new ones will be generated");
    }

    private static void Addresses(FlagSet flags)
    {
        flags.AddText("advertise-addr", "Advertised address (format: \"<ip|interface>[:port]\")");
        flags.AddText("data-path-addr", "Address or interface to use for data path traffic (format: \"<ip|interface>\")");
        flags.AddText(
            "listen-addr", "Listen address (format: \"<ip|interface>[:port]\")", "0.0.0.0:2377", FlagChecks.NodeAddress, "node-addr");
    }

    private static void Settings(FlagSet flags)
    {
        LabelFlag.Declare(LabelFlag.OfSwarm, flags);
        flags.AddDuration("dispatcher-heartbeat", "Dispatcher heartbeat period (ns|us|ms|s|m|h)", "5s");
        flags.AddUInt("max-snapshots", "Number of additional Raft snapshots to retain");
        flags.AddUInt("snapshot-interval", "Number of log entries between Raft snapshots", "10000");
        flags.AddInt("task-history-limit", "Task history retention limit", "5");
    }
}
