using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>
/// The volumes of Docker's volume plugins. A record for each volume that this node has used says which plugin has it, so that no name
/// is looked up by asking plugins, and none becomes a local volume while its plugin is away.
/// Methods throw <see cref="ContainerException"/>.
/// </summary>
public sealed class PluginVolumes
{
    private static readonly TimeSpan s_queryTimeout = TimeSpan.FromSeconds(5);
    private static readonly Dictionary<string, string> s_none = [];

    private readonly string _folder;
    private readonly VolumeStore _local;
    private readonly TimeProvider _time;
    private readonly KeyedLock _changing = new();

    internal PluginVolumes(ContainerEngineOptions options, VolumeStore local, TimeProvider time)
    {
        (_folder, _local, _time) = (Path.Combine(options.StateFolder, "plugin-volumes"), local, time);
        Client = new PluginClient(new PluginDiscovery(options.PluginSocketFolder, options.PluginSpecFolders));
    }

    /// <summary>A volume was created or destroyed: Docker's word for that, and the volume. Handlers must not block.</summary>
    public event Action<string, PluginVolume>? Happened;

    /// <summary>The names of the installed plugins.</summary>
    public IReadOnlyList<string> Drivers => Client.Names();

    internal PluginClient Client { get; }

    /// <summary>The record of a volume; null without one.</summary>
    public PluginVolume? Find(string name)
    {
        try
        {
            return VolumeStore.IsName(name) && File.Exists(FileOf(name))
                ? JsonSerializer.Deserialize(File.ReadAllBytes(FileOf(name)), PluginVolumeJson.Default.PluginVolume)
                    ?? throw new JsonException()
                : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is JsonException or IOException)
        {
            throw new ContainerException($"the record of volume {name} is unreadable: restore or delete {FileOf(name)}", inner: e);
        }
    }

    /// <summary>The recorded volumes and those that plugins list, with a warning for each record or plugin that fails.</summary>
    public async Task<(IReadOnlyList<PluginVolume> Volumes, IReadOnlyList<string> Warnings)> ListAsync(CancellationToken cancellationToken)
    {
        var (volumes, warnings) = (new List<PluginVolume>(), new List<string>());
        var names = Directory.Exists(_folder) ? Directory.GetFiles(_folder, "*.json").Select(Path.GetFileNameWithoutExtension) : [];
        var recorded = names.Select(name => Task.Run(() => Find(name!) is { } one ? [one] : new List<PluginVolume>(), cancellationToken));
        foreach (var source in recorded.Concat(Drivers.Select(driver => AskAsync(driver, cancellationToken))).ToList())
        {
            try
            {
                volumes.AddRange(await source);
            }
            catch (ContainerException e)
            {
                warnings.Add(e.Message);
            }
        }

        return ([.. volumes.DistinctBy(volume => volume.Name).Where(volume => _local.Find(volume.Name) is null)], warnings);
    }

    /// <summary>Where the plugin has the volume mounted and its scope, as far as the plugin says so within five seconds.</summary>
    public async Task<(string Mountpoint, string Scope)> DescribeAsync(PluginVolume volume, CancellationToken cancellationToken)
    {
        var (path, features) = (TryAsync("Path", new() { ["Name"] = volume.Name }), TryAsync("Capabilities", []));
        var scope = PluginClient.Text(((await features)?["Capabilities"] as JsonObject)?["Scope"]);
        return (PluginClient.Text((await path)?["Mountpoint"]),
            scope.Equals("global", StringComparison.OrdinalIgnoreCase) ? "global" : "local");

        async Task<JsonNode?> TryAsync(string method, JsonObject request)
        {
            try
            {
                return await Client.CallAsync(volume.Driver, method, request, cancellationToken, s_queryTimeout);
            }
            catch (ContainerException)
            {
                // Plugins need not implement these.
                return null;
            }
        }
    }

    /// <summary>Creates a volume unless its plugin has it. An empty name asks for a random one.</summary>
    public async Task<PluginVolume> CreateAsync(
        string name, string driver, IReadOnlyDictionary<string, string> labels, IReadOnlyDictionary<string, string> options,
        string containerId, CancellationToken cancellationToken)
    {
        name = name.Length > 0 ? name : Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
        if (!VolumeStore.IsName(name) || name.Length > 240)
        {
            throw new ContainerException(
                $"create {name}: a volume's name must match [a-zA-Z0-9][a-zA-Z0-9_.-]+ and have at most 240 characters");
        }

        using var turn = await _changing.EnterAsync(name, cancellationToken);
        var known = Find(name);
        if ((_local.Find(name) is null ? known?.Driver : "local") is { } other && other != driver)
        {
            throw Taken(name, other);
        }

        if (!await ExistsAsync(driver, name, cancellationToken))
        {
            // A mount by name alone has no options, so the recorded ones apply.
            var asked = (options.Count > 0 ? options : known?.Options ?? s_none)
                .Select(one => KeyValuePair.Create(one.Key, (JsonNode?)one.Value));
            await Client.CallAsync(driver, "Create", new() { ["Name"] = name, ["Opts"] = new JsonObject(asked) }, cancellationToken);
        }

        if (known is null)
        {
            Write(known = new PluginVolume(name, driver, _time.GetUtcNow(), labels, options, containerId));
            Happened?.Invoke("create", known);
        }

        return known;
    }

    /// <summary>Has the plugin remove a volume, unless it is in use; false then.</summary>
    /// <param name="volume">The volume.</param>
    /// <param name="force">Forget the volume even if its plugin fails or is gone.</param>
    /// <param name="isInUse">Asked when nobody can begin to use it any more.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    public async Task<bool> TryRemoveAsync(PluginVolume volume, bool force, Func<bool> isInUse, CancellationToken cancellationToken)
    {
        using var turn = await _changing.EnterAsync(volume.Name, cancellationToken);
        if (isInUse())
        {
            return false;
        }

        try
        {
            await Client.CallAsync(volume.Driver, "Remove", new() { ["Name"] = volume.Name }, cancellationToken);
        }
        catch (ContainerException) when (force)
        {
            // The data stays with the plugin.
        }

        DurableFile.Delete(FileOf(volume.Name));
        Happened?.Invoke("destroy", volume);
        return true;
    }

    internal static ContainerException Taken(string name, string driver) => new(
        $"volume {name} exists on this node with the driver {driver}: remove it, or give this one another name", ContainerError.Conflict);

    private async Task<bool> ExistsAsync(string driver, string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await Client.CallAsync(driver, "Get", new() { ["Name"] = name }, cancellationToken))["Volume"] is not null;
        }
        catch (ContainerException e) when (e.Error == ContainerError.NotStarted)
        {
            // The protocol has no other way to say that there is none.
            return false;
        }
    }

    private async Task<List<PluginVolume>> AskAsync(string driver, CancellationToken cancellationToken) =>
    [
        .. ((await Client.CallAsync(driver, "List", [], cancellationToken, s_queryTimeout))["Volumes"] as JsonArray ?? [])
            .OfType<JsonObject>()
            .Select(volume => PluginClient.Text(volume["Name"])).Where(VolumeStore.IsName)
            .Select(name => new PluginVolume(name, driver, DateTimeOffset.UnixEpoch, s_none, s_none, "")),
    ];

    private void Write(PluginVolume volume)
    {
        Directory.CreateDirectory(_folder, Images.LayerStore.OwnerOnly);
        DurableFile.Replace(
            FileOf(volume.Name), JsonSerializer.SerializeToUtf8Bytes(volume, PluginVolumeJson.Default.PluginVolume), DurableFile.Secret);
    }

    private string FileOf(string name) => Path.Combine(_folder, name + ".json");
}
