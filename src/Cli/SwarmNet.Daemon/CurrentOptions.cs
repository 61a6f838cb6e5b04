using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi;

namespace SwarmNet.Daemon;

/// <summary>The options in force: those that the daemon started with, and of a changed configuration what a running daemon can take up.</summary>
internal sealed partial class CurrentOptions(DaemonConfiguration configuration, DaemonOptions atStart)
{
    private volatile DaemonOptions _options = atStart;

    /// <summary>The configuration was read again, and was right.</summary>
    public event Action? Reloaded;

    public DaemonOptions AtStart { get; } = atStart;

    public IReadOnlyList<FeatureEntry> Features { get; init; } = Additions.Features;

    public IReadOnlyDictionary<string, string> Labels => _options.Labels;

    public RegistryOptions Registries => _options.Registries;

    public long ShmSize => _options.ShmSize;

    /// <summary>For the <c>reload</c> event. <c>shutdown-timeout</c> has no effect, and is only repeated if it is set.</summary>
    public IEnumerable<(string Name, string Value)> ContainerDefaults =>
    [
        ("default-cgroupns-mode", AtStart.CgroupnsMode.Length > 0 ? AtStart.CgroupnsMode : HostOptions.DefaultCgroupnsMode),
        ("default-ipc-mode", AtStart.IpcMode.Length > 0 ? AtStart.IpcMode : "private"),
        ("default-shm-size", $"{(ShmSize > 0 ? ShmSize : 64 << 20)}"),
        .. _options.Ignored.Where(setting => setting.Key == "shutdown-timeout").Select(setting => (setting.Key, setting.Value)),
    ];

    public LogLevel MinLogLevel => _options.IsDebug ? LogLevel.Debug : _options.LogLevel;

    /// <summary>Reads the configuration again. When it is wrong, all stays as it is.</summary>
    public void Reload(ILogger logger)
    {
        try
        {
            var read = configuration.Load();
            _options = AtStart with
            {
                IsDebug = read.IsDebug,
                LogLevel = read.LogLevel,
                Ignored = read.Ignored,
                Labels = read.Labels,
                Registries = read.Registries,
                ShmSize = read.ShmSize,
            };
            Reloaded?.Invoke();
            LogReloaded(logger, configuration.File, string.Join(", ", DaemonSetting.All.Where(setting => setting.IsReloadable).Select(setting => setting.Key)));
        }
        catch (FormatException e)
        {
            LogNotReloaded(logger, e.Message);
        }
    }

    [LoggerMessage(5002, LogLevel.Information, "{File} was read again; taken up is what changed of: {Settings}. The rest needs a restart, which stops no container")]
    private static partial void LogReloaded(ILogger logger, string file, string settings);

    [LoggerMessage(5003, LogLevel.Error, "The changed configuration is wrong, and the old one stays in force: {Reason}")]
    private static partial void LogNotReloaded(ILogger logger, string reason);
}
