using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the service commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class ServiceFlags
{
    public static void Create(FlagSet flags)
    {
        Both(flags, isNew: true);
        flags.AddList("config", "Specify configurations to expose to the service", FlagChecks.Secret, "config");
        flags.AddList("constraint", "Placement constraints", FlagChecks.Constraint);
        flags.AddList("container-label", "Container labels", FlagChecks.Label);
        flags.AddList("device", "Add a host device (the swarm needs --allow-privileged)", FlagChecks.ServiceDevice);
        flags.AddList("dns", "Set custom DNS servers", FlagChecks.IpAddress);
        flags.AddList("dns-option", "Set DNS options");
        flags.AddList("dns-search", "Set custom DNS search domains");
        flags.AddList("env,e", "Set environment variables", FlagChecks.Environment);
        flags.AddList("env-file", "Read in a file of environment variables");
        flags.AddList("generic-resource", "User defined resources", FlagChecks.GenericResource);
        flags.AddList("group", "Set one or more supplementary user groups for the container");
        flags.AddList("host", "Set one or more custom host-to-IP mappings (host:ip)", FlagChecks.ExtraHost);
        flags.AddList("label,l", "Service labels", FlagChecks.Label);
        flags.AddText("mode", "Service mode (\"replicated\", \"global\", \"replicated-job\", \"global-job\")", "replicated");
        flags.AddList("mount", "Attach a filesystem mount to the service", FlagChecks.Mount, "mount");
        flags.AddText("name", "Service name");
        flags.AddList("network", "Network attachments", FlagChecks.Network, "network");
        flags.AddList("placement-pref", "Add a placement preference", FlagChecks.Preference, "pref");
        flags.AddList("publish,p", "Publish a port as a node port", FlagChecks.Port, "port");
        flags.AddList("secret", "Specify secrets to expose to the service", FlagChecks.Secret, "secret");
        flags.AddList("sysctl", "Sysctl options");
        flags.AddList("ulimit", "Ulimit options (default [])", FlagChecks.Ulimit, "ulimit");
    }

    public static void Update(FlagSet flags)
    {
        Both(flags, isNew: false);
        flags.AddText("args", "Service command args", check: FlagChecks.CommandLine, type: "command");
        flags.AddList("config-add", "Add or update a config file on a service", FlagChecks.AddedSecret, "config");
        flags.AddList("config-rm", "Remove a configuration file");
        flags.AddList("constraint-add", "Add or update a placement constraint", FlagChecks.Constraint);
        flags.AddList("constraint-rm", "Remove a constraint");
        flags.AddList("container-label-add", "Add or update a container label", FlagChecks.Label);
        flags.AddList("container-label-rm", "Remove a container label by its key");
        flags.AddList("device-add", "Add or update a host device (the swarm needs --allow-privileged)", FlagChecks.ServiceDevice);
        flags.AddList("device-rm", "Remove a host device by its path");
        flags.AddList("dns-add", "Add or update a custom DNS server", FlagChecks.IpAddress);
        flags.AddList("dns-option-add", "Add or update a DNS option");
        flags.AddList("dns-option-rm", "Remove a DNS option");
        flags.AddList("dns-rm", "Remove a custom DNS server");
        flags.AddList("dns-search-add", "Add or update a custom DNS search domain");
        flags.AddList("dns-search-rm", "Remove a DNS search domain");
        flags.Bool("dry-run", "", "Show what would change and change nothing (exit code 2 if anything would)");
        Plans.PlanValues.AddFlag(flags);
        flags.AddList("env-add", "Add or update an environment variable", FlagChecks.Environment);
        flags.AddList("env-rm", "Remove an environment variable");
        flags.Bool("force", "", "Force update even if no changes require it");
        flags.AddText("format", "Format of --dry-run (\"json\")");
        flags.AddList("generic-resource-add", "Add a Generic resource", FlagChecks.GenericResource);
        flags.AddList("generic-resource-rm", "Remove a Generic resource");
        flags.AddList("group-add", "Add an additional supplementary user group to the container");
        flags.AddList("group-rm", "Remove a previously added supplementary user group from the container");
        flags.AddList("host-add", "Add a custom host-to-IP mapping (\"host:ip\")", FlagChecks.ExtraHost);
        flags.AddList("host-rm", "Remove a custom host-to-IP mapping (\"host:ip\")");
        flags.AddText("image", "Service image tag");
        flags.AddList("label-add", "Add or update a service label", FlagChecks.Label);
        flags.AddList("label-rm", "Remove a label by its key");
        flags.AddList("mount-add", "Add or update a mount on a service", FlagChecks.Mount, "mount");
        flags.AddList("mount-rm", "Remove a mount by its target path");
        flags.AddList("network-add", "Add a network", FlagChecks.Network, "network");
        flags.AddList("network-rm", "Remove a network");
        flags.AddList("placement-pref-add", "Add a placement preference", FlagChecks.Preference, "pref");
        flags.AddList("placement-pref-rm", "Remove a placement preference", FlagChecks.Preference, "pref");
        flags.AddList("publish-add", "Add or update a published port", FlagChecks.Port, "port");
        flags.AddList("publish-rm", "Remove a published port by its target port", FlagChecks.Port, "port");
        flags.Bool("rollback", "", "Rollback to previous specification");
        flags.AddList("secret-add", "Add or update a secret on a service", FlagChecks.AddedSecret, "secret");
        flags.AddList("secret-rm", "Remove a secret");
        flags.AddList("sysctl-add", "Add or update a Sysctl option");
        flags.AddList("sysctl-rm", "Remove a Sysctl option");
        flags.AddList("ulimit-add", "Add or update a ulimit option (default [])", FlagChecks.Ulimit, "ulimit");
        flags.AddList("ulimit-rm", "Remove a ulimit option");
    }

    public static void Ls(FlagSet flags)
    {
        flags.AddFilter();
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("quiet", "q", "Only display IDs");
    }

    public static void Ps(FlagSet flags)
    {
        flags.AddFilter();
        flags.AddText("format", "Pretty-print tasks using a Go template");
        flags.Bool("no-resolve", "", "Do not map IDs to Names");
        flags.Bool("no-trunc", "", "Do not truncate output");
        flags.Bool("quiet", "q", "Only display task IDs");
    }

    public static void Inspect(FlagSet flags)
    {
        flags.AddText("format,f", FlagTexts.InspectFormat);
        flags.Bool("pretty", "", "Print the information in a human friendly format");
    }

    public static void Logs(FlagSet flags)
    {
        flags.Bool("details", "", "Show extra details provided to logs");
        flags.Bool("follow", "f", "Follow log output");
        flags.Bool("no-resolve", "", "Do not map IDs to Names in output");
        flags.Bool("no-task-ids", "", "Do not include task IDs in output");
        flags.Bool("no-trunc", "", "Do not truncate output");
        flags.Bool("raw", "", "Do not neatly format logs");
        flags.AddText("since", "Show logs since timestamp (e.g. \"2013-01-02T13:23:37Z\") or relative (e.g. \"42m\" for 42 minutes)");
        flags.AddText("tail,n", "Number of lines to show from the end of the logs", "all");
        flags.Bool("timestamps", "t", "Show timestamps");
    }

    public static void Scale(FlagSet flags) => flags.Bool("detach", "d", "Exit immediately instead of waiting for the service to converge");

    public static void Rollback(FlagSet flags)
    {
        Scale(flags);
        flags.Bool("quiet", "q", "Suppress progress output");
    }

    /// <summary>Of <c>create</c> and <c>update</c> alike.</summary>
    private static void Both(FlagSet flags, bool isNew)
    {
        new ServiceOptions(flags, null, isNew).Visit();
        ContainerFlags.Process(flags);
        LabelFlag.Declare(LabelFlag.OfService, flags);
        flags.AddText(
            "credential-spec", "Credential spec for managed service account (Windows only)",
            check: FlagChecks.CredentialSpec, type: "credential-spec");
        Rollback(flags);
        flags.AddDuration("health-interval", "Time between running the check (ms|s|m|h)");
        flags.AddDuration("health-start-interval", "Time between running the check during the start period (ms|s|m|h)");
        flags.AddDuration(
            "health-start-period", "Start period for the container to initialize before counting retries towards unstable (ms|s|m|h)");
        flags.AddDuration("health-timeout", "Maximum time to allow one check to run (ms|s|m|h)");
        flags.AddText("log-driver", "Logging driver for service");
        flags.AddList("log-opt", "Logging driver options");
        flags.AddUInt("max-concurrent", "Number of job tasks to run concurrently (default equal to --replicas)");
        flags.Bool("no-resolve-image", "", "Do not query the registry to resolve image digest and supported platforms");
        flags.Bool("privileged", "", "Give extended privileges to the containers (the swarm needs --allow-privileged)");
        flags.AddUInt("replicas", "Number of tasks");
        flags.Bool("with-registry-auth", "", "Send registry authentication details to swarm agents");
    }
}
