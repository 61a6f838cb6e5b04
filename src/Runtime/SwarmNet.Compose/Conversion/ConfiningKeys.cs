using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Conversion;

/// <summary>
/// The keys that limit what a container may reach or use, and that a swarm cannot always apply. They are refused where other keys get a
/// warning, because the service would run with more freedom than its file states.
/// </summary>
internal static class ConfiningKeys
{
    private const string Bridge = "com.docker.network.bridge.";

    /// <summary>For each key of a service: what to write instead of a value, or null if that value confines nothing.</summary>
    public static IReadOnlyDictionary<string, Func<Node, string?>> OfService { get; } = new Dictionary<string, Func<Node, string?>>
    {
        ["network_mode"] = value => value.Text?.Split(':') switch
        {
            null or ["" or "host" or "bridge" or "default"] => null,
            ["none"] => "deploy with swarm up, or give the service only a network with \"internal: true\"",
            ["service" or "container", _, ..] => "deploy with swarm up, which runs both in one network namespace",
            _ => "name that network under \"networks\"",
        },
        ["runtime"] = Unless(
            "all tasks of a node have its runtime, so remove the key, or run this container outside the swarm",
            "runc", "crun", "io.containerd.runc.v2", "nvidia"),
        ["userns_mode"] = Unless("tasks have the node's user IDs, so remove the key, and set \"user\" and \"cap_drop\"", "host"),
        ["ipc"] = value => value.Text == "none" ? "every task has a /dev/shm of its own, so remove the key, and set \"shm_size\"" : null,
        ["cgroup_parent"] = Unless("remove the key, and set the limits under deploy.resources.limits"),
        ["storage_opt"] = value => value.Entries.Count > 0 ? "remove the key, and set \"read_only\" with a tmpfs of that size" : null,
    };

    /// <summary>Throws if an option that the conversion did not use would have confined its service.</summary>
    public static void CheckUnused(Option option)
    {
        if (option.Parent?.Parent?.Path == "services" && OfService.GetValueOrDefault(option.Key)?.Invoke(option.Node!) is { } remedy)
        {
            throw Refusal(option, remedy);
        }
    }

    /// <summary>Throws for an entry of <c>security_opt</c> that is not applied, unless it only lifts a restriction.</summary>
    public static void CheckUnusedSecurityOption(Option option, string known)
    {
        var onlyLifts = (option.Text ?? "").Split(['=', ':']) is [""] or ["systempaths", "unconfined"] or ["writable-cgroups", ..]
            or ["label", "nested"] or ["label", "type", "spc_t" or "container_runtime_t"];
        if (!onlyLifts)
        {
            throw Refusal(option, $"{known}, so use one of those, or remove it");
        }
    }

    /// <summary>Throws for the options of a network that a service uses, if the network would be more open than they say.</summary>
    public static void CheckNetwork(Option network)
    {
        var isExternal = network["external"].IsTrue;
        if (isExternal && network.Node?["internal"]?.Text == "true")
        {
            throw Refusal(network["internal"], "an external network is taken as it is, so create it with --internal, and remove the key");
        }

        foreach (var (name, value) in network.Node?["driver_opts"]?.Entries.AsEnumerable() ?? [])
        {
            var remedy = isExternal && name == "encrypted"
                ? "an external network is taken as it is, so create it with --opt encrypted, and remove the option"
                : InsteadOfBridgeOption(name, value.Text?.ToLowerInvariant() ?? "");
            if (remedy is not null)
            {
                throw Refusal(network["driver_opts"][name], remedy);
            }
        }
    }

    public static ComposeException Refusal(Option option, string remedy) =>
        option.Error($"a swarm cannot apply this, and the service would be less confined without it: {remedy}");

    /// <summary>An overlay stores a bridge's options, and acts on none of them.</summary>
    private static string? InsteadOfBridgeOption(string name, string value) => (name, value) switch
    {
        (Bridge + "enable_icc", "false" or "f" or "0") => "replace the option with \"x-isolate: deny\" on the network",
        (Bridge + "host_binding_ipv4", not ("" or "0.0.0.0" or "::")) => "remove the option, and write the address into each of \"ports\"",
        (Bridge + "enable_ip_masquerade", "false" or "f" or "0") or (Bridge + "inhibit_ipv4", "true" or "t" or "1")
            or (Bridge + "gateway_mode_ipv4" or Bridge + "gateway_mode_ipv6", "isolated") =>
            "replace the option with \"internal: true\" on the network",
        _ => null,
    };

    private static Func<Node, string?> Unless(string remedy, params string[] harmless) =>
        value => value.Text is null or "" || harmless.Contains(value.Text) ? null : remedy;
}
