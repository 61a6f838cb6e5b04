using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>
/// Docker's managed plugins of the volume kind. An enabled one runs in a container that outlives this process.
/// Methods throw <see cref="ContainerException"/> and <see cref="ImageException"/>.
/// </summary>
public sealed class ManagedPlugins
{
    private const int MaxPlugins = 64;
    private const int MaxSettingsLength = 128 << 10;

    private readonly ContainerEngineOptions _options;
    private readonly Func<RegistryOptions> _registries;
    private readonly Func<string, string?> _volumeOf;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationToken _stopping;
    private readonly PluginTable _table;

    // Held by name for every change of a plugin, so that one that hangs delays no other.
    private readonly KeyedLock _changing = new();
    private readonly ConcurrentDictionary<string, PluginRunner> _runners = new(StringComparer.Ordinal);
    private readonly Lock _opening = new();
    private Task<PluginHost>? _host;

    internal ManagedPlugins(
        ContainerEngineOptions options, ImagePuller? puller, Func<string, string?> volumeOf, TimeProvider time, ILogger logger,
        CancellationToken stopping)
    {
        _options = options with
        {
            StateFolder = Path.Combine(options.StateFolder, "plugins"),
            RunFolder = Path.Combine(options.RunFolder, "plugins"),
            CgroupParent = options.CgroupParent.TrimEnd('/') + "/plugins",
            LogDriver = new(),
            Ulimits = [],
        };
        _registries = () => puller?.Options ?? throw new ContainerException("this engine does not talk to registries: create the plugin");
        (_volumeOf, _time, _logger, _stopping) = (volumeOf, time, logger, stopping);
        _table = new(Path.Combine(_options.StateFolder, "installed"), Path.Combine(_options.RunFolder, "sockets"));
    }

    /// <summary>Docker's word for what happened to a plugin, and the plugin. Handlers must not block.</summary>
    public event Action<string, ManagedPlugin>? Happened;

    internal IEnumerable<NodeProblem> Problems =>
    [
        .. _table.Unreadable.Select(folder => PluginVolumes.Problem(
            folder, "the plugin's record is unreadable; its data is kept, and its volumes cannot be mounted",
            "restore plugin.json and restart the daemon, or unmount what is below the folder, delete it and install the plugin again")),
        .. (_host is { IsCompletedSuccessfully: true } host ? host.Result.Engine.UnreadableFolders : []).Select(folder =>
            PluginVolumes.Problem(folder, "the record of a plugin's container is unreadable", "delete the folder", isWarning: true)),
        .. List().Select(plugin => (plugin.Name, _runners.GetValueOrDefault(plugin.Id)?.Failure)).Where(one => one.Failure is not null)
            .Select(one => PluginVolumes.Problem(
                $"plugin {one.Name}", $"it is enabled and down: {one.Failure}",
                "read its output in the daemon's log; it is started again until you disable it")),
    ];

    /// <summary>The installed plugins, by name.</summary>
    public IReadOnlyList<ManagedPlugin> List() => _table.All;

    /// <summary>The plugin with that name, or whose id starts so.</summary>
    public ManagedPlugin Inspect(string name) => _table.Find(name)
        ?? List().Where(plugin => name.Length > 0 && plugin.Id.StartsWith(name, StringComparison.Ordinal)).ToList() switch
        {
            [var one] => one,
            [] => throw new ContainerException($"plugin \"{name}\" not found", ContainerError.NotFound),
            _ => throw new ContainerException($"multiple plugins found for \"{name}\""),
        };

    /// <summary>What a plugin in a registry asks for.</summary>
    public Task<IReadOnlyList<PluginPrivilege>> PrivilegesAsync(
        ImageReference remote, RegistryCredentials? credentials, CancellationToken cancellationToken) => AskAsync(
        remote, credentials,
        async source => PluginConfig.Parse((await PluginImages.DescribeAsync(source, remote, cancellationToken)).Config).Privileges());

    /// <summary>Pulls a plugin and leaves it disabled. <paramref name="granted"/> must be exactly what it asks for.</summary>
    public Task<ManagedPlugin> InstallAsync(
        string name, ImageReference remote, RegistryCredentials? credentials, IReadOnlyList<PluginPrivilege> granted,
        Action<TransferProgress> progress, CancellationToken cancellationToken) =>
        AddAsync(name, remote, host => PullAsync(host, remote, credentials, granted, progress, cancellationToken), cancellationToken);

    /// <summary>Makes a disabled plugin of a tar archive with <c>config.json</c> and the folder <c>rootfs</c>.</summary>
    public Task<ManagedPlugin> CreateAsync(string name, Stream archive, CancellationToken cancellationToken) =>
        AddAsync(name, null, host => PluginImages.ImportAsync(host.Images, archive, cancellationToken), cancellationToken);

    /// <summary>Replaces a disabled plugin's files and configuration. It keeps its propagated mount and its settings.</summary>
    public Task UpgradeAsync(
        string name, ImageReference remote, RegistryCredentials? credentials, IReadOnlyList<PluginPrivilege> granted,
        Action<TransferProgress> progress, CancellationToken cancellationToken) => ChangeAsync(name, async (plugin, host) =>
    {
        RefuseEnabled(plugin, "plugin must be disabled before upgrading");
        await host.StopAsync(plugin, _stopping);
        var (image, text) = await PullAsync(host, remote, credentials, granted, progress, cancellationToken);
        var (config, settings) = (PluginConfig.Parse(text), new Dictionary<string, string>());
        foreach (var (key, value) in plugin.File.Settings)
        {
            try
            {
                settings[config.ReadSetting(key).Name] = value;
            }
            catch (ContainerException e)
            {
                progress(new TransferProgress($"WARNING: the value of {key} is dropped: {e.Message}"));
            }
        }

        var upgraded = _table.Save(plugin.File with { Reference = FullName(remote), ImageId = image, Config = text, Settings = settings });
        Happened?.Invoke("pull", upgraded);
        FileTree.Remove(plugin.ChangesFolder);
        await RemoveImageAsync(host, plugin.File.ImageId);
    }, cancellationToken);

    /// <summary>Sends a plugin to the registry in its name, without its settings.</summary>
    public Task PushAsync(
        string name, RegistryCredentials? credentials, Action<TransferProgress> progress, CancellationToken cancellationToken) =>
        ChangeAsync(name, (plugin, host) => new ImagePusher(host.Images, _registries).PushAsync(
            ImageStore.ParseTag(plugin.Name), host.Images.Inspect(plugin.File.ImageId),
            (PluginConfig.MediaType, Encoding.UTF8.GetBytes(plugin.File.Config)), credentials, progress, cancellationToken),
                cancellationToken);

    /// <summary>Changes settings of a disabled plugin, all or none. Each is <c>NAME[.FIELD]=VALUE</c>.</summary>
    public Task SetAsync(string name, IEnumerable<string> settings, CancellationToken cancellationToken) => ChangeAsync(name, (plugin, _) =>
    {
        RefuseEnabled(plugin, "cannot set on an active plugin, disable plugin before setting");
        var all = plugin.File.Settings.ToDictionary();
        foreach (var (key, value) in settings.Select(plugin.Published.ReadSetting))
        {
            all[key] = value;
        }

        _table.Save(all.Values.Sum(value => value.Length) <= MaxSettingsLength ? plugin.File with { Settings = all }
            : throw new ContainerException($"a plugin's settings may have at most {MaxSettingsLength} characters in all"));
        return Task.CompletedTask;
    }, cancellationToken);

    /// <summary>Starts a plugin, and returns when it listens. If it fails to, it stays disabled.</summary>
    /// <param name="name">The plugin.</param>
    /// <param name="timeoutSeconds">Limits every call to it; 0 for the defaults.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    public Task EnableAsync(
        string name, int timeoutSeconds, CancellationToken cancellationToken) => ChangeAsync(name, async (plugin, host) =>
    {
        RefuseEnabled(plugin, "plugin already enabled");
        await host.StopAsync(plugin, _stopping);
        try
        {
            if (await Run(plugin).Started.WaitAsync(cancellationToken) is { } failure)
            {
                throw new ContainerException($"plugin {plugin.Name} could not be enabled: {failure}", ContainerError.NotStarted);
            }

            plugin = _table.Save(plugin.File with { IsEnabled = true, TimeoutSeconds = timeoutSeconds });
        }
        catch
        {
            await StopAsync(plugin, host);
            throw;
        }

        Happened?.Invoke("enable", plugin);
    }, cancellationToken);

    /// <summary>Stops a plugin. Without <paramref name="force"/>, this node must have no volume of it.</summary>
    public Task DisableAsync(string name, bool force, CancellationToken cancellationToken) => ChangeAsync(name, async (plugin, host) =>
    {
        if (!plugin.IsEnabled)
        {
            throw new ContainerException($"plugin is already disabled: plugin {plugin.Name} found but disabled", ContainerError.Conflict);
        }

        RefuseInUse(plugin, force);
        plugin = _table.Save(plugin.File with { IsEnabled = false });
        await StopAsync(plugin, host);
        Happened?.Invoke("disable", plugin);
    }, cancellationToken);

    /// <summary>Deletes a plugin and what it stores. Without <paramref name="force"/>, it must be disabled and unused.</summary>
    public Task RemoveAsync(string name, bool force, CancellationToken cancellationToken) => ChangeAsync(name, async (plugin, host) =>
    {
        RefuseInUse(plugin, force);
        if (plugin.IsEnabled)
        {
            plugin = force ? _table.Save(plugin.File with { IsEnabled = false })
                : throw new ContainerException($"plugin {plugin.Name} is enabled: disable it, or use --force", ContainerError.Conflict);
        }

        await StopAsync(plugin, host);
        _table.Delete(plugin);
        await RemoveImageAsync(host, plugin.File.ImageId);
        Happened?.Invoke("remove", plugin);
    }, cancellationToken);

    internal ManagedPlugin? Find(string driver) => _table.Find(driver);

    /// <summary>Completes when the plugin's first start has succeeded or failed.</summary>
    internal Task StartedAsync(ManagedPlugin plugin) => _runners.GetValueOrDefault(plugin.Id)?.Started ?? Task.CompletedTask;

    /// <summary>Adopts or starts the enabled plugins, without waiting: calls to a plugin wait for its start.</summary>
    internal void Resume()
    {
        List().Where(plugin => plugin.IsEnabled).ToList().ForEach(plugin => Run(plugin));
        if (List().Count > 0)
        {
            _ = OpenAsync();
        }
    }

    internal async Task CloseAsync()
    {
        foreach (var id in _runners.Keys)
        {
            await EndRunnerAsync(id);
        }

        await ((Task?)_host ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_host is { IsCompletedSuccessfully: true })
        {
            await (await _host).DisposeAsync();
        }
    }

    private static string FullName(ImageReference name) => $"{name with { Repository = $"{name.Domain}/{name.Path}" }}";

    private static void RefuseEnabled(ManagedPlugin plugin, string refusal)
    {
        if (plugin.IsEnabled)
        {
            throw new ContainerException($"{refusal}: plugin {plugin.Name} is enabled", ContainerError.Conflict);
        }
    }

    private static Task<PrunedImages> RemoveImageAsync(PluginHost host, string id) =>
        host.Images.PruneAsync(image => image.Id == id, CancellationToken.None);

    private void RefuseInUse(ManagedPlugin plugin, bool force)
    {
        if (!force && _volumeOf(plugin.Name) is { } volume)
        {
            throw new ContainerException(
                $"plugin {plugin.Name} is in use by the volume {volume}: remove its volumes, or use --force", ContainerError.Conflict);
        }
    }

    private async Task<ManagedPlugin> AddAsync(
        string name, ImageReference? remote, Func<PluginHost, Task<(string ImageId, string Config)>> fetch,
            CancellationToken cancellationToken)
    {
        name = ImageStore.ParseTag(name).ToString();
        using var turn = await _changing.EnterAsync(name, cancellationToken);
        if (_table.Find(name) is not null || List().Count >= MaxPlugins)
        {
            throw new ContainerException(
                _table.Find(name) is null ? $"a node has at most {MaxPlugins} plugins: remove one" : $"plugin {name} already exists",
                ContainerError.Conflict);
        }

        var (image, config) = await fetch(await OpenAsync());
        var id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
        var plugin = _table.Save(
            new(id, name, remote is null ? name : FullName(remote), image, config, new Dictionary<string, string>(), false, 0));
        Happened?.Invoke(remote is null ? "create" : "pull", plugin);
        return plugin;
    }

    private async Task ChangeAsync(string name, Func<ManagedPlugin, PluginHost, Task> change, CancellationToken cancellationToken)
    {
        var found = Inspect(name);
        using var turn = await _changing.EnterAsync(found.Name, cancellationToken);
        await change(Inspect(found.Id), await OpenAsync());
    }

    private Task<(string ImageId, string Config)> PullAsync(
        PluginHost host, ImageReference remote, RegistryCredentials? credentials, IReadOnlyList<PluginPrivilege> granted,
        Action<TransferProgress> progress, CancellationToken cancellationToken) => AskAsync(remote, credentials, async source =>
    {
        var (manifest, config) = await PluginImages.DescribeAsync(source, remote, cancellationToken);
        if (!Sorted(PluginConfig.Parse(config).Privileges()).SequenceEqual(Sorted(granted)))
        {
            throw new ContainerException("incorrect privileges: the plugin asks for others than were granted");
        }

        progress(new TransferProgress($"Pulling from {remote.Path}") { Tag = remote.Tag ?? remote.Digest });
        return (await PluginImages.PullAsync(host.Images, source, manifest, progress, cancellationToken), config);

        static IEnumerable<string> Sorted(IEnumerable<PluginPrivilege> privileges) =>
            privileges.Select(privilege => string.Join('\0', privilege.Value.Prepend(privilege.Name))).Order(StringComparer.Ordinal);
    });

    private async Task<T> AskAsync<T>(ImageReference remote, RegistryCredentials? credentials, Func<RegistryRepository, Task<T>> ask)
    {
        var (repository, answer) = await RegistryRepository.AskAsync(remote, credentials, _registries(), ask);
        repository.Dispose();
        return answer;
    }

    private PluginRunner Run(ManagedPlugin plugin) => _runners[plugin.Id] = new PluginRunner(plugin, OpenAsync, _time, _logger);

    private async Task EndRunnerAsync(string id)
    {
        if (_runners.TryRemove(id, out var runner))
        {
            await runner.DisposeAsync();
        }
    }

    private async Task StopAsync(ManagedPlugin plugin, PluginHost host)
    {
        await EndRunnerAsync(plugin.Id);
        await host.StopAsync(plugin, _stopping);
    }

    /// <summary>A node without managed plugins never opens their engine.</summary>
    private Task<PluginHost> OpenAsync()
    {
        lock (_opening)
        {
            return _host is { IsFaulted: false } ? _host : _host = Task.Run(RecoverAsync);
        }
    }

    /// <summary>Opens the engine, and finishes what the last process was doing when it ended.</summary>
    private async Task<PluginHost> RecoverAsync()
    {
        var host = new PluginHost(_options, _time, _logger);
        try
        {
            await host.Engine.ResumeAsync(_stopping);
            var stopped = List().Where(plugin => !plugin.IsEnabled && host.Find(plugin) is not null);
            await StartupCleanup.WaitAsync(
                stopped.Select(plugin => (plugin.Id, host.StopAsync(plugin, _stopping))), _time, _logger, _stopping);
            if (_table.Unreadable.Count == 0)
            {
                // These remain of a plugin whose folder an operator has deleted.
                var strays = host.Engine.List().Where(container => _table.Find(container.Name) is null)
                    .Select(stray => (stray.Id, host.Engine.RemoveAsync(stray.Id, force: true, _stopping)));
                await StartupCleanup.WaitAsync(strays, _time, _logger, _stopping);
                await host.Images.PruneAsync(image => List().All(plugin => plugin.File.ImageId != image.Id), _stopping);
            }

            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }
}
