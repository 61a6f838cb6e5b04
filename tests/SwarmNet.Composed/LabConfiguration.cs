using SwarmNet.Daemon;

namespace SwarmNet.Composed;

/// <summary>Reads the flags that a lab gives its daemons.</summary>
internal static class LabConfiguration
{
    public static DaemonConfiguration Parse(string[] arguments)
    {
        var flags = arguments.Chunk(2).ToDictionary(pair => pair[0].TrimStart('-'), pair => pair[1]);
        var settings = DaemonSetting.All.Where(setting => flags.ContainsKey(setting.Flag))
            .ToDictionary(setting => setting, IReadOnlyList<string> (setting) => [flags[setting.Flag]]);
        return new DaemonConfiguration(flags["config-file"], settings);
    }
}
