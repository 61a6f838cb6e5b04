using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of <c>run</c> and <c>create</c>: names, defaults and help texts of Docker's CLI.</summary>
internal static class CreationFlags
{
    public static void Run(FlagSet flags)
    {
        Container(flags);
        flags.Bool("detach", "d", "Run container in background and print container ID");
        ContainerFlags.DetachKeys(flags);
        flags.Add("pull", "", FlagKind.Text, "string", "Pull image before running (\"always\", \"missing\", \"never\") (default \"missing\")", "missing");
        flags.Bool("sig-proxy", "", "Proxy received signals to the process (default true)", @default: true);
    }

    public static void Create(FlagSet flags)
    {
        Container(flags);
        flags.Add("pull", "", FlagKind.Text, "string", "Pull image before creating (\"always\", \"|missing\", \"never\") (default \"missing\")", "missing");
    }

    private static void Container(FlagSet flags)
    {
        ContainerFlags.Process(flags);
        flags.Add("attach", "a", FlagKind.List, "list", "Attach to STDIN, STDOUT or STDERR", check: FlagChecks.StandardStream);
        flags.Add("cidfile", "", FlagKind.Text, "string", "Write the container ID to the file");
        flags.Add("entrypoint", "", FlagKind.Text, "string", "Overwrite the default ENTRYPOINT of the image");
        flags.Add("env", "e", FlagKind.List, "list", "Set environment variables", check: FlagChecks.Environment);
        flags.Add("env-file", "", FlagKind.List, "list", "Read in a file of environment variables");
        flags.Bool("help", "", "Print usage");
        flags.Bool("init", "", "Run an init inside the container that forwards signals and reaps processes");
        flags.Bool("interactive", "i", "Keep STDIN open even if not attached");
        flags.Add("label", "l", FlagKind.List, "list", "Set meta data on a container", check: FlagChecks.Label);
        flags.Add("label-file", "", FlagKind.List, "list", "Read in a line delimited file of labels");
        flags.Add("log-driver", "", FlagKind.Text, "string", "Logging driver for the container");
        flags.Add("log-opt", "", FlagKind.List, "list", "Log driver options");
        flags.Add("name", "", FlagKind.Text, "string", "Assign a name to the container");
        flags.Add("platform", "", FlagKind.Text, "string", "Set platform if server is multi-platform capable");
        flags.Bool("quiet", "q", "Suppress the pull output");
        flags.Add("restart", "", FlagKind.Text, "string", "Restart policy to apply when a container exits (default \"no\")", "no");
        flags.Bool("rm", "", "Automatically remove the container and its associated anonymous volumes when it exits");
        flags.Add("runtime", "", FlagKind.Text, "string", "Runtime to use for this container");
        flags.Add("stop-timeout", "", FlagKind.Int, "int", "Timeout (in seconds) to stop a container");
        Health(flags);
        Network(flags);
        Storage(flags);
        Isolation(flags);
        Resources(flags);
    }

    private static void Health(FlagSet flags)
    {
        flags.Add("health-interval", "", FlagKind.Duration, "duration", "Time between running the check (ms|s|m|h) (default 0s)");
        flags.Add(
            "health-start-interval", "", FlagKind.Duration, "duration", "Time between running the check during the start period (ms|s|m|h) (default 0s)");
        flags.Add(
            "health-start-period", "", FlagKind.Duration, "duration",
            "Start period for the container to initialize before starting health-retries countdown (ms|s|m|h) (default 0s)");
        flags.Add("health-timeout", "", FlagKind.Duration, "duration", "Maximum time to allow one check to run (ms|s|m|h) (default 0s)");
    }

    private static void Network(FlagSet flags)
    {
        flags.Add("add-host", "", FlagKind.List, "list", "Add a custom host-to-IP mapping (host:ip)", check: FlagChecks.ExtraHost);
        flags.Add("dns", "", FlagKind.List, "list", "Set custom DNS servers", check: FlagChecks.IpAddress);
        flags.Add("dns-option", "", FlagKind.List, "list", "Set DNS options");
        flags.Add("dns-search", "", FlagKind.List, "list", "Set custom DNS search domains");
        flags.Add("domainname", "", FlagKind.Text, "string", "Container NIS domain name");
        flags.Add("expose", "", FlagKind.List, "list", "Expose a port or a range of ports");
        flags.Add("hostname", "h", FlagKind.Text, "string", "Container host name");
        flags.Add("ip", "", FlagKind.Text, "string", "IPv4 address (e.g., 172.30.100.104)");
        flags.Add("ip6", "", FlagKind.Text, "string", "IPv6 address (e.g., 2001:db8::33)");
        flags.Add("link", "", FlagKind.List, "list", "Add link to another container");
        flags.Add("link-local-ip", "", FlagKind.List, "list", "Container IPv4/IPv6 link-local addresses");
        flags.Add("mac-address", "", FlagKind.Text, "string", "Container MAC address (e.g., 92:d0:c6:0a:29:33)");
        flags.Add("network", "", FlagKind.List, "network", "Connect a container to a network", check: FlagChecks.ContainerNetwork);
        flags.Add("network-alias", "", FlagKind.List, "list", "Add network-scoped alias for the container");
        flags.Add("publish", "p", FlagKind.List, "list", "Publish a container's port(s) to the host");
        flags.Bool("publish-all", "P", "Publish all exposed ports to random ports");
        // Names of before, which Docker's CLI takes still and does not show.
        flags.Add(new Flag("net", "", FlagKind.List, "network", "Connect a container to a network", Check: FlagChecks.ContainerNetwork) { Hidden = true });
    }

    private static void Storage(FlagSet flags)
    {
        flags.Add("mount", "", FlagKind.List, "mount", "Attach a filesystem mount to the container", check: FlagChecks.Mount);
        flags.Add("shm-size", "", FlagKind.Text, "bytes", "Size of /dev/shm", check: FlagChecks.Bytes);
        flags.Add("storage-opt", "", FlagKind.List, "list", "Storage driver options for the container");
        flags.Add("tmpfs", "", FlagKind.List, "list", "Mount a tmpfs directory");
        flags.Add("volume", "v", FlagKind.List, "list", "Bind mount a volume");
        flags.Add("volume-driver", "", FlagKind.Text, "string", "Optional volume driver for the container");
        flags.Add("volumes-from", "", FlagKind.List, "list", "Mount volumes from the specified container(s)");
    }

    private static void Isolation(FlagSet flags)
    {
        flags.Add("cgroup-parent", "", FlagKind.Text, "string", "Optional parent cgroup for the container");
        flags.Add(
            "cgroupns", "", FlagKind.Text, "string",
            "Cgroup namespace to use (host|private)\n'host':    Run the container in the Docker host's cgroup namespace\n"
            + "'private': Run the container in its own private cgroup namespace\n"
            + "'':        Use the cgroup namespace as configured by the\n           default-cgroupns-mode option on the daemon (default)");
        flags.Add("device", "", FlagKind.List, "list", "Add a host device to the container");
        flags.Add("device-cgroup-rule", "", FlagKind.List, "list", "Add a rule to the cgroup allowed devices list", check: FlagChecks.DeviceRule);
        flags.Add("group-add", "", FlagKind.List, "list", "Add additional groups to join");
        flags.Add("ipc", "", FlagKind.Text, "string", "IPC mode to use");
        flags.Add("pid", "", FlagKind.Text, "string", "PID namespace to use");
        flags.Bool("privileged", "", "Give extended privileges to this container");
        flags.Add("security-opt", "", FlagKind.List, "list", "Security Options");
        flags.Add("sysctl", "", FlagKind.Map, "map", "Sysctl options (default map[])", check: FlagChecks.Sysctl);
        flags.Add("userns", "", FlagKind.Text, "string", "User namespace to use");
        flags.Add("uts", "", FlagKind.Text, "string", "UTS namespace to use");
    }

    private static void Resources(FlagSet flags)
    {
        ContainerFlags.Resources(flags);
        flags.Add(
            "memory-swap", "", FlagKind.Text, "bytes", "Swap limit equal to memory plus swap: '-1' to enable unlimited swap", check: FlagChecks.Swap);
        flags.Add("memory-swappiness", "", FlagKind.Int64, "int", "Tune container memory swappiness (0 to 100) (default -1)", "-1");
        flags.Bool("oom-kill-disable", "", "Disable OOM Killer");
        flags.Add("ulimit", "", FlagKind.List, "ulimit", "Ulimit options (default [])", check: FlagChecks.Ulimit);
    }
}
