namespace SwarmNet.Daemon;

/// <summary>
/// Settings of Docker's daemon that this one does not have. One that only concerns Docker's internals is a warning. One that would change
/// what containers may do, or who reaches them, is refused, unless its value is what this daemon does anyway.
/// </summary>
public static class UnsupportedSettings
{
    private const SettingKind Text = SettingKind.Text, Switch = SettingKind.Switch, List = SettingKind.List;

    /// <summary>Each takes any JSON value in the file. Their flags are hidden.</summary>
    public static IReadOnlyList<DaemonSetting> All { get; } =
    [
        .. Ignored("images are always stored with overlayfs", (Text, "storage-driver"), (List, "storage-opts")),
        .. Ignored("the cgroup driver follows the host", (List, "exec-opts")),
        .. Ignored("there are no optional features to enable", (List, "features"), (Switch, "experimental")),
        .. Ignored("this daemon has no builder of its own", (Text, "builder")),
        .. Ignored("containerd is not used", (Text, "containerd containerd-namespace containerd-plugin-namespace"),
            (Switch, "cri-containerd")),
        .. Ignored("there is no proxy process for each port", (Switch, "userland-proxy"), (Text, "userland-proxy-path")),
        .. Ignored("the daemon chooses its firewall rules itself", (Text, "firewall-backend"), (Switch, "ip6tables")),
        .. Ignored(
            "transfers follow fixed rules",
            (Text, "max-download-attempts"),
            (List, "allow-nondistributable-artifacts")),
        .. Ignored("containers keep running when the daemon stops", (Text, "shutdown-timeout")),
        .. Ignored("the daemon's log has one format", (Text, "log-format"), (Switch, "raw-logs")),
        .. Ignored("old API versions are always served", (Text, "min-api-version")),
        .. Ignored("use \"swarm doctor\" to examine networks", (Text, "network-diagnostic-port network-control-plane-mtu")),
        .. Ignored("Raft timing is not a setting of the daemon", (Text, "swarm-raft-heartbeat-tick swarm-raft-election-tick")),
        .. Ignored("systemd sets the daemon's OOM score", (Text, "oom-score-adjust")),
        Refused(Text, "userns-remap", "containers would run as the host's root, without a user namespace"),
        Refused(Switch, "rootless", "the daemon needs root", "false"),
        Refused(List, "authorization-plugins", "no plugin would be asked; use \"swarm access\""),
        Refused(Switch, "selinux-enabled", "containers would run without SELinux labels", "false"),
        Refused(Switch, "no-new-privileges", "set it on each service or container", "false"),
        Refused(Switch, "icc", "containers on the default bridge would reach each other; use separate networks", "true"),
        Refused(Switch, "iptables", "the daemon always writes its own nftables rules", "true"),
        Refused(Switch, "ip-forward", "the daemon always enables forwarding", "true"),
        Refused(Switch, "ip-masq", "egress is always masqueraded", "true"),
        Refused(Switch, "allow-direct-routing", "containers are only reachable through published ports", "false"),
        Refused(Text, "bridge-accept-fwmark", "containers are only reachable through published ports"),
        Refused(Text, "bip6", "choose the default bridge's IPv6 subnet with fixed-cidr-v6"),
        Refused(Text, "default-gateway-v6", "the host is always the default bridge's gateway"),
        Refused(Text, "bridge", "the default bridge is always the daemon's own") with { Shorthand = "b" },
        Refused(Text, "fixed-cidr", "choose the default bridge's subnet with bip"),
        Refused(Text, "default-gateway", "the host is always the default bridge's gateway"),
        Refused(Text, "resolv-conf", "use dns, dns-search and dns-opts"),
        Refused(Text, "init-path", "put the program on PATH as docker-init"),
        Refused(Text, "default-stop-timeout", "set the timeout on each service or container", "10"),
        Refused(Text, "cpu-rt-period", "containers have no real-time budget", "0"),
        Refused(Text, "cpu-rt-runtime", "containers have no real-time budget", "0"),
        Refused(Text, "nri-opts", "no NRI plugin would be asked"),
        Refused(Text, "graph", "its current name is data-root"),
    ];

    private static IEnumerable<DaemonSetting> Ignored(string reason, params (SettingKind Kind, string Keys)[] groups) =>
        from same in groups
        from key in same.Keys.Split(' ')
        select Setting(same.Kind, key, (options, value) => options with
        {
            Warnings = [.. options.Warnings.Union([$"{key} has no effect here: {reason}"])],
            Ignored = options.Ignored.SetItem(key, value),
        });

    private static DaemonSetting Refused(SettingKind kind, string key, string reason, params string[] harmless) => Setting(
        kind,
        key,
        (options, value) => value.Length == 0 || harmless.Contains(value) ? options
            : throw new FormatException($"this is not supported: {reason}. Remove the setting"));

    private static DaemonSetting Setting(SettingKind kind, string key, Func<DaemonOptions, string, DaemonOptions> set) =>
        new(key, kind, kind == Switch ? "" : "string", "Not supported", set)
        {
            Flag = key switch
            {
                "containerd-plugin-namespace" => "containerd-plugins-namespace",
                "storage-opts" or "exec-opts" or "features" or "authorization-plugins" => key[..^1],
                _ => key,
            },
            Shorthand = key == "storage-driver" ? "s" : "",
        };
}
