namespace SwarmNet.Daemon;

/// <summary>What runs containers.</summary>
public enum EngineKind
{
    /// <summary>This daemon.</summary>
    Own,

    /// <summary>A stock Docker engine on the same host.</summary>
    Docker,
}
