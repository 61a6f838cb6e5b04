using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>What a container is made of. Registry credentials are read from a header and never written.</summary>
internal static class ContainerSpecJson
{
    private const string OneTarget = "invalid Config: either File or Runtime should be set";

    private static readonly JsonTable<HealthConfig> s_health = new("HealthConfig")
    {
        { "Test", h => h.Test },
        { "Interval", h => h.Interval, (h, v) => h.Interval = v },
        { "Timeout", h => h.Timeout, (h, v) => h.Timeout = v },
        { "StartPeriod", h => h.StartPeriod, (h, v) => h.StartPeriod = v },
        { "StartInterval", h => h.StartInterval, (h, v) => h.StartInterval = v },
        { "Retries", h => h.Retries, (h, v) => h.Retries = v },
    };

    private static readonly JsonTable<ContainerSpec.Types.DNSConfig> s_dns = new("DNSConfig")
    {
        { "Nameservers", d => d.Nameservers },
        { "Search", d => d.Search },
        { "Options", d => d.Options },
    };

    private static readonly JsonTable<SecretReference> s_secret = new("SecretReference")
    {
        { "File*", File("SecretReferenceFileTarget"), s => s.File, (s, v) => s.File = v },
        { "SecretID!", s => s.SecretId, (s, v) => s.SecretId = v },
        { "SecretName!", s => s.SecretName, (s, v) => s.SecretName = v },
    };

    private static readonly JsonTable<ConfigReference> s_config = new("ConfigReference")
    {
        { "File", File("ConfigReferenceFileTarget"), c => c.File, (c, v) => c.File = v },
        { "Runtime", new("ConfigReferenceRuntimeTarget"), c => c.Runtime, (c, v) => c.Runtime = v },
        { "ConfigID!", c => c.ConfigId, (c, v) => c.ConfigId = v },
        { "ConfigName!", c => c.ConfigName, (c, v) => c.ConfigName = v },
        (body, _) => ConversionException.ThrowIf(body.Has("File") == body.Has("Runtime"), OneTarget),
    };

    private static readonly JsonTable<ContainerSpec.Types.Ulimit> s_ulimit = new("Ulimit")
    {
        { "Name!", u => u.Name, (u, v) => u.Name = v },
        { "Hard!", u => u.Hard, (u, v) => u.Hard = v },
        { "Soft!", u => u.Soft, (u, v) => u.Soft = v },
    };

    public static readonly JsonTable<ContainerSpec> Table = new("ContainerSpec")
    {
        { "Image", c => c.Image, (c, v) => c.Image = v },
        { "Labels", c => c.Labels },
        { "Command", c => c.Command },
        { "Args", c => c.Args },
        { "Hostname", c => c.Hostname, (c, v) => c.Hostname = v },
        { "Env", c => c.Env },
        { "Dir", c => c.Dir, (c, v) => c.Dir = v },
        { "User", c => c.User, (c, v) => c.User = v },
        { "Groups", c => c.Groups },
        { "Privileges", PrivilegesJson.Table, c => c.Privileges, (c, v) => c.Privileges = v },
        { "Init", c => c.Init, (c, v) => c.Init = v },
        { "StopSignal", c => c.StopSignal, (c, v) => c.StopSignal = v },
        { "TTY", c => c.Tty, (c, v) => c.Tty = v },
        { "OpenStdin", c => c.OpenStdin, (c, v) => c.OpenStdin = v },
        { "ReadOnly", c => c.ReadOnly, (c, v) => c.ReadOnly = v },
        { "Mounts", MountJson.Table, c => c.Mounts },
        { "StopGracePeriod*", c => c.StopGracePeriod, (c, v) => c.StopGracePeriod = v },
        { "Healthcheck", s_health, c => c.Healthcheck, (c, v) => c.Healthcheck = v },
        { "Hosts", c => c.Hosts },
        { "DNSConfig", s_dns, c => c.DnsConfig, (c, v) => c.DnsConfig = v },
        { "Secrets", s_secret, c => c.Secrets },
        { "Configs", s_config, c => c.Configs },
        { "Isolation", new("default process hyperv", ignoreCase: true), c => c.Isolation, (c, v) => c.Isolation = v },
        { "Sysctls", c => c.Sysctls },
        { "CapabilityAdd", c => c.CapabilityAdd },
        { "CapabilityDrop", c => c.CapabilityDrop },
        { "Ulimits", s_ulimit, c => c.Ulimits },
        { "OomScoreAdj", c => c.OomScoreAdj, (c, v) => c.OomScoreAdj = v },
    };

    public static void WriteHealth(Utf8JsonWriter json, HealthConfig? health) => s_health.Write(json, "Healthcheck", health);

    public static HealthConfig ReadHealth(GoObject body) => s_health.Read(body);

    private static JsonTable<FileTarget> File(string goType) => new(goType)
    {
        { "Name!", f => f.Name, (f, v) => f.Name = v },
        { "UID!", f => f.Uid, (f, v) => f.Uid = v },
        { "GID!", f => f.Gid, (f, v) => f.Gid = v },
        { "Mode!", f => f.Mode, (f, v) => f.Mode = v },
    };
}
