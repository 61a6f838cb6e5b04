namespace SwarmNet.Daemon;

/// <summary>What a <see cref="DaemonSetting"/> takes.</summary>
public enum SettingKind
{
    /// <summary>One text; the last one counts.</summary>
    Text,

    /// <summary>Yes or no.</summary>
    Switch,

    /// <summary>Any number of texts.</summary>
    List,
}
