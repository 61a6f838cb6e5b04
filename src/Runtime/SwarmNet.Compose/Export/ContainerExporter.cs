using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Compose.Conversion;
using SwarmNet.Compose.Yaml;
using static SwarmNet.Compose.Export.Values;

namespace SwarmNet.Compose.Export;

/// <summary>The inverse of <see cref="ContainerConverter"/> and <see cref="MountConverter"/>.</summary>
internal static class ContainerExporter
{
    public static Node Export(ContainerSpec container, StackExporter stack)
    {
        var labels = container.Labels?.ToDictionary() ?? [];
        string? Take(string label, params string[] values) =>
            labels.TryGetValue(label, out var value) && (values.Length == 0 || values.Contains(value)) && labels.Remove(label) ? value : null;

        return Empty.With(
            ("image", Text(container.Image)),
            ("privileged", IfTrue(Take(StackLabels.Privileged, "true") is not null)),
            ("pull_policy", Text(Take(StackLabels.PullPolicy, "always", "missing", "never"))),
            ("devices", Texts(Take(StackLabels.Devices)?.Split(',', StringSplitOptions.RemoveEmptyEntries))),
            ("pre_stop", PreStopLabel.Export(labels.GetValueOrDefault(StackLabels.PreStop)) is { } hooks && labels.Remove(StackLabels.PreStop) ? hooks : null),
            ("labels", Pairs(labels, StackLabels.Namespace)),
            ("entrypoint", Texts(container.Command)),
            ("command", Texts(container.Args)),
            ("environment", Map((container.Env ?? []).Select(variable => variable.Split('=', 2))
                .Select(parts => (parts[0], (Node?)(parts is [_, var value] ? Node.Scalar(default, value) : Node.Null(default)))))),
            ("security_opt", Texts(SecurityOptions(container.Privileges).OfType<string>())),
            ("volumes", List(container.Mounts, mount => Mount(mount, stack))),
            ("healthcheck", Healthcheck(container.Healthcheck)),
            ("extra_hosts", Texts(container.Hosts?.Select(host => host.Split(' ', 2)).Select(host => $"{host[^1]}:{host[0]}"))),
            ("dns", Texts(container.DNSConfig?.Nameservers)),
            ("dns_search", Texts(container.DNSConfig?.Search)),
            ("dns_opt", Texts(container.DNSConfig?.Options)),
            ("secrets", List(container.Secrets, secret => File(stack.Secret(secret.SecretName), secret.File?.Name, secret.File?.UID, secret.File?.GID, secret.File?.Mode))),
            ("configs", List(container.Configs, config => File(stack.Config(config.ConfigName), config.File?.Name, config.File?.UID, config.File?.GID, config.File?.Mode))),
            ("isolation", Text(container.Isolation, unless: "default")),
            ("sysctls", Pairs(container.Sysctls)),
            ("cap_add", Texts(container.CapabilityAdd)),
            ("cap_drop", Texts(container.CapabilityDrop)),
            ("ulimits", Map((container.Ulimits ?? []).Select(limit => (limit.Name, Map(("soft", Number(limit.Soft)), ("hard", Number(limit.Hard))))))));
    }

    private static string?[] SecurityOptions(Privileges? privileges) =>
    [
        privileges?.NoNewPrivileges == true ? "no-new-privileges" : null,
        privileges?.Seccomp switch { { Mode: "unconfined" } => "seccomp=unconfined", { Profile: { } json } => $"seccomp={Encoding.UTF8.GetString(json).Trim()}", _ => null },
        privileges?.AppArmor?.Mode == "disabled" ? "apparmor=unconfined" : null,
        privileges?.SELinuxContext?.Disable == true ? "label=disable" : null,
    ];

    private static Node? Healthcheck(HealthcheckConfig? check) => check is null ? null : Map(
        ("test", Texts(check.Test)),
        ("interval", Duration(check.Interval)),
        ("timeout", Duration(check.Timeout)),
        ("start_period", Duration(check.StartPeriod)),
        ("start_interval", Duration(check.StartInterval)),
        ("retries", Number(check.Retries)));

    private static Node? File(string source, string? target, string? uid, string? gid, uint? mode) => Map(
        ("source", Text(source)),
        ("target", Text(target, unless: source)),
        ("uid", Text(uid, unless: "0")),
        ("gid", Text(gid, unless: "0")),
        ("mode", mode == ContainerConverter.DefaultFileMode ? null : Permissions(mode)));

    private static Node? Mount(Mount mount, StackExporter stack)
    {
        var (bind, volume, tmpfs) = (mount.BindOptions, mount.VolumeOptions, mount.TmpfsOptions);
        var isNamed = mount is { Type: "volume", Source.Length: > 0 };
        var recursive = bind switch { { NonRecursive: true } => "disabled", { ReadOnlyNonRecursive: true } => "writable", { ReadOnlyForceRecursive: true } => "readonly", _ => null };
        return Map(
            ("type", Text(mount.Type)),
            ("source", Text(isNamed ? stack.Volume(mount.Source!, volume) : mount.Source)),
            ("target", Text(mount.Target)),
            ("read_only", IfTrue(mount.ReadOnly)),
            ("bind", Map(("propagation", Text(bind?.Propagation)), ("create_host_path", IfTrue(bind?.CreateMountpoint)), ("recursive", Text(recursive)))),
            ("volume", Map(("nocopy", IfTrue(volume?.NoCopy)), ("subpath", Text(volume?.Subpath)), ("labels", isNamed && stack.Owns(volume) ? null : Pairs(volume?.Labels)))),
            ("tmpfs", Map(("size", Size(tmpfs?.SizeBytes)), ("mode", Permissions(tmpfs?.Mode)), ("x-options", Texts(tmpfs?.Options?.Select(option => string.Join('=', option)))))));
    }
}
