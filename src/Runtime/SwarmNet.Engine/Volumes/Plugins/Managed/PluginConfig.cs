using System.Text.Json;
using System.Text.Json.Serialization;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>A managed plugin's <c>config.json</c>, in the form of the Engine API. As in Go, null is the same as empty.</summary>
internal sealed record PluginConfig
{
    public const string MediaType = "application/vnd.docker.plugin.v1+json";
    public const int MaxBytes = 1 << 20;

    public ArgsSetting Args { get => field ?? new(); init; }

    public string Description { get => field ?? ""; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DockerVersion { get; init; }

    public string Documentation { get => field ?? ""; init; }

    public IReadOnlyList<string> Entrypoint { get => field ?? []; init; }

    public IReadOnlyList<EnvSetting> Env { get => field ?? []; init; }

    public InterfacePart Interface { get => field ?? new(); init; }

    public bool IpcHost { get; init; }

    public LinuxPart Linux { get => field ?? new(); init; }

    public IReadOnlyList<MountSetting> Mounts { get => field ?? []; init; }

    public NetworkPart Network { get => field ?? new(); init; }

    public bool PidHost { get; init; }

    public string PropagatedMount { get => field ?? ""; init; }

    /// <summary>Only shown: Docker runs every plugin as root.</summary>
    public UserPart User { get => field ?? new(0, 0); init; }

    public string WorkDir { get => field ?? ""; init; }

    [JsonPropertyName("rootfs")]
    public Images.ImageRootFs? Rootfs { get; init; }

    /// <exception cref="ContainerException">It is not the configuration of a volume plugin.</exception>
    public static PluginConfig Parse(string json)
    {
        PluginConfig config;
        try
        {
            config = JsonSerializer.Deserialize(json, ManagedPluginJson.Default.PluginConfig) ?? throw new JsonException("it is null");
        }
        catch (JsonException e)
        {
            throw Invalid(e.Message);
        }

        IEnumerable<object?> items =
        [
            .. config.Entrypoint, .. config.Env, .. config.Mounts, .. config.Args.Value, .. config.Interface.Types,
            .. config.Linux.Devices, .. config.Linux.Capabilities,
        ];
        if (items.Contains(null) || config.Mounts.Any(mount => mount.Options.Contains(null!)))
        {
            throw Invalid("a list contains null");
        }

        if (config.Interface.Types.DefaultIfEmpty("(none)")
            .FirstOrDefault(type => !type.StartsWith("docker.volumedriver/1.", StringComparison.Ordinal)) is { } other)
        {
            throw new ContainerException($"plugins of the type {other} are not supported: only docker.volumedriver/1.0 is");
        }

        return config switch
        {
            { Interface.ProtocolScheme: not (null or "" or "moby.plugins.http/v1") } =>
                throw Invalid("interface.protocolScheme must be moby.plugins.http/v1"),
            { Interface.Socket: var socket } when socket is "" or "." or ".." || socket.AsSpan().ContainsAny('/', '\0') =>
                throw Invalid("interface.socket must be a file name"),
            { PropagatedMount: [not '/', ..] } => throw Invalid("propagatedMount must be an absolute path"),
            _ => config,
        };

        static ContainerException Invalid(string cause) => new($"the plugin's config.json is invalid: {cause}");
    }

    /// <summary>What a user must grant, with Docker's names and in its order.</summary>
    public IReadOnlyList<PluginPrivilege> Privileges()
    {
        List<PluginPrivilege> all = [];
        Add(Network.Type is not ("" or "null" or "bridge"), "network", "permissions to access a network", Network.Type);
        Add(IpcHost, "host ipc namespace", "allow access to host ipc namespace", "true");
        Add(PidHost, "host pid namespace", "allow access to host pid namespace", "true");
        Mounts.ToList().ForEach(mount => Add(mount.Source is not null, "mount", "host path to mount", mount.Source!));
        Linux.Devices.ToList().ForEach(device => Add(device.Path is not null, "device", "host device to access", device.Path!));
        Add(Linux.AllowAllDevices, "allow-all-devices", "allow 'rwm' access to all devices", "true");
        Add(Linux.Capabilities.Count > 0, "capabilities", "list of additional capabilities required", [.. Linux.Capabilities]);
        return all;

        void Add(bool isNeeded, string name, string description, params string[] value) =>
            all.AddRange(isNeeded ? [new PluginPrivilege(name, description, value)] : []);
    }

    /// <summary>Reads <c>NAME[.FIELD][=VALUE]</c>.</summary>
    /// <exception cref="ContainerException">The plugin has no such setting, or does not let users change it.</exception>
    public (string Name, string Value) ReadSetting(string text)
    {
        var (key, value) = text.Split('=', 2) is [var before, var after] ? (before, after) : (text, "");
        var (name, part) = key.LastIndexOf('.') is > 0 and var dot ? (key[..dot], key[(dot + 1)..]) : (key, null);
        var setting = name.Length == 0 ? throw new ContainerException("invalid format, must be <name>[.<field>][=<value>]")
            : Named(name) ?? throw new ContainerException($"setting \"{name}\" not found in the plugin configuration");
        var allowed = setting switch { MountSetting => "source", DeviceSetting => "path", _ => "value" };
        return (part ?? allowed) == allowed && setting.Settable.Contains(allowed) ? (name, value)
            : throw new ContainerException($"\"{key}\" is not settable");
    }

    /// <summary>The configuration with the values that <see cref="ReadSetting"/> has accepted.</summary>
    public PluginConfig With(IReadOnlyDictionary<string, string> settings)
    {
        return this with
        {
            Env = [.. Env.Select(env => env with { Value = ValueOf(env) ?? env.Value })],
            Mounts = [.. Mounts.Select(mount => mount with { Source = ValueOf(mount) ?? mount.Source })],
            Linux = Linux with { Devices = [.. Linux.Devices.Select(device => device with { Path = ValueOf(device) ?? device.Path })] },
            Args = Args with { Value = ValueOf(Args)?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? Args.Value },
        };

        string? ValueOf(Setting setting) => ReferenceEquals(Named(setting.Name), setting) ? settings.GetValueOrDefault(setting.Name) : null;
    }

    public IReadOnlyList<string> Variables() => [.. Env.Where(env => env.Value is not null).Select(env => $"{env.Name}={env.Value}")];

    private Setting? Named(string name) =>
        Env.Concat<Setting>(Mounts).Concat(Linux.Devices).Append(Args).FirstOrDefault(setting => setting.Name == name);

    public abstract record Setting
    {
        public string Description { get => field ?? ""; init; }

        public string Name { get => field ?? ""; init; }

        public IReadOnlyList<string> Settable { get => field ?? []; init; }
    }

    public sealed record ArgsSetting : Setting
    {
        public IReadOnlyList<string> Value { get => field ?? []; init; }
    }

    public sealed record EnvSetting(string? Value) : Setting;

    public sealed record DeviceSetting(string? Path) : Setting;

    public sealed record MountSetting(string? Source) : Setting
    {
        public string Destination { get => field ?? ""; init; }

        public IReadOnlyList<string> Options { get => field ?? []; init; }

        public string Type { get => field ?? ""; init; }
    }

    public sealed record InterfacePart
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? ProtocolScheme { get; init; }

        public string Socket { get => field ?? ""; init; }

        public IReadOnlyList<string> Types { get => field ?? []; init; }
    }

    public sealed record LinuxPart
    {
        public bool AllowAllDevices { get; init; }

        public IReadOnlyList<string> Capabilities { get => field ?? []; init; }

        public IReadOnlyList<DeviceSetting> Devices { get => field ?? []; init; }
    }

    public sealed record NetworkPart
    {
        public string Type { get => field ?? ""; init; }
    }

    public sealed record UserPart(
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] uint GID,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] uint UID);
}
