using System.Text.RegularExpressions;
using SwarmNet.Compose.Conversion;
using SwarmNet.Compose.Notation;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;
using static SwarmNet.Compose.Schema.ValueShape;

namespace SwarmNet.Compose.Schema;

/// <summary>Every option of the Compose Specification, and those of the formats 2 and 3 that it has dropped. From the leaves to the whole.</summary>
internal static partial class ComposeSchema
{
    private static readonly Shape s_texts = new ListShape(Text);
    private static readonly Shape s_pairs = new MapShape(TextOrNothing) { OrList = true };
    private static readonly Shape s_hosts = new ListShape(Parsed("NAME=ADDRESS", isPlain: false, ShortForms.Host))
    {
        ShortForm = ShortForms.Hosts,
        Dropped = text => text.Split(['=', ':'], 2) is [{ Length: > 0 }, { Length: > 0 }] ? null : "is not NAME:ADDRESS",
    };

    private static readonly Shape s_command = new ListShape(Text)
    {
        IsReplaced = true,
        ShortForm = node => ShellWords.Split(TextOf(node)).Select(word => Node.Scalar(node.At, word)),
    };

    private static readonly Shape s_ulimits = new MapShape(
        new ObjectShape((node, _) => node.Kind == NodeKind.Scalar ? Node.Map(node.At, ("soft", node), ("hard", node)) : node) { { "soft! hard!", Integer } });

    private static readonly Shape s_hook = new ObjectShape { { "command!", s_command }, { "user working_dir", Text }, { "privileged", Switch }, { "environment", s_pairs } };
    private static readonly Shape s_deviceRequest = new ObjectShape { { "capabilities device_ids", s_texts }, { "count driver", Text }, { "options", s_pairs } };

    private static readonly Shape s_update = new ObjectShape
    {
        { "parallelism", Count },
        { "delay monitor", Duration },
        { "failure_action", OneOf("continue", "pause", "rollback") },
        { "max_failure_ratio", Ratio },
        { "order", OneOf("stop-first", "start-first") },
    };

    private static readonly Shape s_reservations = new ObjectShape
    {
        { "cpus", Cpus },
        { "memory", Size },
        { "generic_resources", new ListShape(new ObjectShape { { "discrete_resource_spec!", new ObjectShape { { "kind!", Text }, { "value!", Count } } } }) },
        { "devices", new ListShape(s_deviceRequest) },
    };

    private static readonly Shape s_condition = Respelt(OneOf("none", "on-failure", "any"), word => word switch
    {
        "always" or "unless-stopped" => "any",
        "no" => "none",
        _ => word,
    });

    private static readonly Shape s_restart =
        Respelt(Matching("no, always, on-failure[:COUNT] or unless-stopped", Restart()), word => word switch
        {
            "any" => "always",
            "none" or "never" or "false" => "no",
            _ => word,
        });

    // Compose ignores the version.
    private static readonly Shape s_version =
        Respelt(Matching("2.x or 3.x, or no version at all", Version()), text => Version().IsMatch(text) ? text : "3");

    private static readonly Shape s_deploy = new ObjectShape
    {
        { "mode", OneOf("replicated", "global", "replicated-job", "global-job") },
        { "endpoint_mode", OneOf("vip", "dnsrr") },
        { "replicas x-max-concurrent", Count },
        { DeployWords.Keys(DeployWords.All), Text },
        { "labels", s_pairs },
        { "update_config rollback_config", s_update },
        { "resources", new ObjectShape { { "limits", new ObjectShape { { "cpus", Cpus }, { "memory", Size }, { "pids", Integer } } }, { "reservations", s_reservations } } },
        { "restart_policy", new ObjectShape { { "condition", s_condition }, { "delay window", Duration }, { "max_attempts", Count } } },
        {
            "placement",
            new ObjectShape { { "constraints", s_texts }, { "preferences", new ListShape(new ObjectShape { { "spread!", Text } }) }, { "max_replicas_per_node", Count } }
        },
    };

    private static readonly Shape s_build = new ObjectShape(ShortForms.Just("context"))
    {
        { "context", new ValueShape(ShortForms.BuildContext) },
        { "dockerfile dockerfile_inline network provenance sbom target isolation", Text },
        { "entitlements cache_from cache_to tags platforms", s_texts },
        { "no_cache_filter", OneOrMore(Text) },
        { "args labels", s_pairs },
        { "ssh additional_contexts", new MapShape(new ValueShape(ShortForms.OptionalBuildPath)) { OrList = true } },
        { "no_cache pull privileged", Switch },
        { "shm_size", Size },
        { "extra_hosts", s_hosts },
        { "secrets", Files("/run/secrets/") },
        { "ulimits", s_ulimits },
    };

    private static readonly Shape s_watch = new ObjectShape
    {
        { "path!", FilePath },
        { "action!", OneOf("rebuild", "sync", "restart", "sync+restart", "sync+exec") },
        { "ignore include", OneOrMore(Text) },
        { "target", Text },
        { "exec", s_hook },
        { "initial_sync", Switch },
    };

    private static readonly Shape s_healthcheck = new ObjectShape
    {
        { "test", new ListShape(Text) { IsReplaced = true, ShortForm = node => [node.Part("CMD-SHELL")!, node with { Tag = MergeTag.None }] } },
        { "interval timeout start_period start_interval", Duration },
        { "retries", Count },
        { "disable", Switch },
    };

    private static readonly Shape s_port = new ObjectShape
    {
        { "target!", Whole("a port from 1 to 65535", 1, ushort.MaxValue) },
        { "published", Parsed("a port up to 65535, or a range like 8000-8010", isPlain: true, text => text.Length == 0 || PortRange.Parse(text) is not null ? text : null) },
        { "protocol", OneOfOrFirst("protocol", "tcp", "udp", "sctp") },
        { "mode", OneOfOrFirst("port mode", "ingress", "host") },
        { "name host_ip app_protocol", Text },
    };

    private static readonly Shape s_bind = new ObjectShape
    {
        { "propagation", OneOf("private", "rprivate", "shared", "rshared", "slave", "rslave") },
        { "create_host_path", Switch },
        { "recursive", OneOf("enabled", "disabled", "writable", "readonly") },
        { "selinux", OneOf("z", "Z") },
    };

    private static readonly Shape s_mount = new ObjectShape(ShortForms.Mount)
    {
        { "type!", OneOf("volume", "bind", "tmpfs", "image", "cluster", "npipe") },
        { "source target! consistency", Text },
        { "read_only", Switch },
        { "bind", s_bind },
        { "volume", new ObjectShape { { "nocopy", Switch }, { "subpath", Text }, { "labels", s_pairs } } },
        { "tmpfs", new ObjectShape { { "size", Size }, { "mode", Permissions }, { "x-options", s_texts } } },
        { "image", new ObjectShape { { "subpath", Text } } },
    };

    private static readonly Shape s_attachment = new ObjectShape
    {
        { "aliases link_local_ips", s_texts },
        { "interface_name ipv4_address ipv6_address mac_address", Text },
        { "driver_opts", s_pairs },
        { "priority gw_priority", Integer },
    };

    private static readonly Shape s_dependency = new ObjectShape(ShortForms.Dependency)
    {
        { "condition", OneOf("service_started", "service_healthy", "service_completed_successfully") },
        { "required restart", Switch },
    };

    private static readonly Shape s_blockIo = new ObjectShape
    {
        { "device_read_bps device_read_iops device_write_bps device_write_iops", new ListShape(new ObjectShape { { "path", Text }, { "rate", Size } }) },
        { "weight", Count },
        { "weight_device", new ListShape(new ObjectShape { { "path", Text }, { "weight", Count } }) },
    };

    public static readonly Shape Service = new ObjectShape
    {
        ServiceKeys.All.Select(row => (row.Key, row.Shape)),
        { "image domainname isolation platform network_mode container_name mac_address runtime", Text },
        { "cgroup_parent cgroupns_mode cpuset cpu_rt_period cpu_rt_runtime ipc pid uts userns_mode volume_driver pull_refresh_after", Text },
        { "attach oom_kill_disable privileged use_api_socket", Switch },
        { "cap_add cap_drop device_cgroup_rules dns_opt expose external_links links profiles volumes_from", s_texts },
        { "security_opt", new ListShape(new ValueShape(ShortForms.SecurityOption)) },
        { "dns dns_search tmpfs", OneOrMore(Text) },
        { "annotations environment labels storage_opt sysctls", s_pairs },
        { "cpu_count cpu_percent cpu_shares scale", Count },
        { "cpu_period cpu_quota pids_limit", Integer },
        { "cpus", Cpus },
        { "mem_limit mem_reservation shm_size", Size },
        { "command entrypoint", s_command },
        { "cgroup", OneOf("host", "private") },
        { "restart", s_restart },
        { "pull_policy", Matching("always, missing, never, build, daily, weekly or every_DURATION", PullPolicy()) },
        { "deploy", s_deploy },
        { "healthcheck", s_healthcheck },
        { "logging", new ObjectShape(replacedBy: "driver") { { "driver", Text }, { "options", s_pairs } } },
        { "build", s_build },
        { "develop", new ObjectShape { { "watch", new ListShape(s_watch) } } },
        { "blkio_config", s_blockIo },
        { "credential_spec", new ObjectShape { { "config file registry", Text } } },
        { "extends", new ObjectShape(ShortForms.Just("service")) { { "service!", Text }, { "file", FilePath } } },
        { "provider", new ObjectShape { { "type!", Text }, { "options", new MapShape(Anything) } } },
        { "env_file", OneOrMore(new ObjectShape(ShortForms.Just("path")) { { "path!", FilePath }, { "required", Switch }, { "format", OneOf("raw") } }) },
        { "label_file", OneOrMore(FilePath) },
        { "extra_hosts", s_hosts },
        { "ulimits", s_ulimits },
        { "post_start pre_stop", new ListShape(s_hook) },
        { "pre_start", new ListShape(new ObjectShape { { "command", s_command }, { "image user working_dir", Text }, { "privileged per_replica", Switch }, { "environment", s_pairs } }) },
        { "gpus", new ListShape(s_deviceRequest) { ShortForm = node => node.Text == "all" ? [Node.Map(node.At, ("count", node))] : null } },
        { "depends_on", new MapShape(s_dependency) { OrList = true, OfNames = true } },
        { "networks", new MapShape(s_attachment) { OrList = true, OfNames = true } },
        { "models", new MapShape(new ObjectShape { { "endpoint_var model_var", Text } }) { OrList = true, OfNames = true } },
        { "secrets", Files("/run/secrets/") },
        { "configs", Files("/") },
        { "volumes", new ListShape(s_mount) { Identity = mount => mount["target"]?.Text, IsByPath = true } },
        {
            "devices",
            new ListShape(new ObjectShape(ShortForms.Device) { { "source! target permissions", Text } }) { Identity = device => (device["target"] ?? device["source"])?.Text }
        },
        {
            "ports",
            new ListShape(s_port)
            {
                Spread = ShortForms.Ports,
                Identity = port => $"{port["host_ip"]?.Text} {port["published"]?.Text} {port["target"]?.Text} {port["protocol"]?.Text ?? "tcp"}",
            }
        },
    };

    private static readonly Shape s_ipam = new ObjectShape
    {
        { "driver", Text },
        { "options", s_pairs },
        { "config", new ListShape(new ObjectShape { { "subnet ip_range gateway", Text }, { "aux_addresses", s_pairs } }) { Identity = pool => pool["subnet"]?.Text } },
    };

    public static readonly Shape Project = new ObjectShape
    {
        { "version", s_version },
        { "name", Text },
        { "include", new ListShape(new ObjectShape(ShortForms.Just("path")) { { "path! env_file", OneOrMore(FilePath) }, { "project_directory", FilePath } }) },
        { "services", new MapShape(Service) { OfNames = true } },
        {
            "networks",
            Resources(
                ($"driver {DeployWords.Keys(DeployWords.OfNetworks)}", Text), ("driver_opts", s_pairs), ("ipam", s_ipam),
                ("internal attachable enable_ipv4 enable_ipv6", Switch))
        },
        { "volumes", Resources(("driver", Text), ("driver_opts", s_pairs)) },
        { "secrets", Resources(("file", FilePath), ("environment", Variable), ("driver template_driver", Text), ("driver_opts", s_pairs)) },
        { "configs", Resources(("file", FilePath), ("environment", Variable), ("content x-base64 template_driver", Text)) },
        { "models", new MapShape(new ObjectShape { { "name model!", Text }, { "context_size", Count }, { "runtime_flags", s_texts } }) { OfNames = true } },
    };

    private static ListShape OneOrMore(Shape item) => new(item) { ShortForm = node => node.Kind == NodeKind.Scalar ? [node] : null };

    private static Shape Matching(string expected, Regex pattern) => Parsed(expected, isPlain: false, text => pattern.IsMatch(text) ? text : null);

    /// <summary>Secrets or configs of a service; a target that is not absolute is in <paramref name="folder"/>.</summary>
    private static ListShape Files(string folder) => new(new ObjectShape(ShortForms.Just("source")) { { "source! target uid gid", Text }, { "mode", Permissions } })
    {
        Identity = file => (file["target"] ?? file["source"])?.Text is var target && target is ['/', ..] ? target : folder + target,
        IsByPath = true,
    };

    private static MapShape Resources(params (string Names, Shape Shape)[] options) =>
        new(new ObjectShape(ShortForms.External) { { "name", Text }, { "external", Switch }, { "labels", s_pairs }, options })
        {
            OfNames = true,
        };

    [GeneratedRegex(@"\A(no|always|unless-stopped|on-failure(:[0-9]{1,9})?|)\z")]
    private static partial Regex Restart();

    [GeneratedRegex(@"\A(always|never|missing|if_not_present|build|refresh|daily|weekly|every_([0-9]+[wdhms])+)\z")]
    private static partial Regex PullPolicy();

    [GeneratedRegex(@"\A[23](\.[0-9]+)*\z")]
    private static partial Regex Version();
}
