namespace SwarmNet.Grammar.Labels;

/// <summary>The kinds of objects that carry labels.</summary>
[Flags]
public enum LabelTargets
{
    /// <summary>No object.</summary>
    None = 0,

    /// <summary>A service: <c>--label</c>, or <c>deploy.labels</c> in a Compose file.</summary>
    Service = 1,

    /// <summary>The containers of a service: <c>--container-label</c>, or <c>labels</c> in a Compose file.</summary>
    Container = 2,

    /// <summary>A node.</summary>
    Node = 4,

    /// <summary>The swarm itself.</summary>
    Swarm = 8,

    /// <summary>A secret.</summary>
    Secret = 16,

    /// <summary>A config.</summary>
    Config = 32,

    /// <summary>A network of the swarm.</summary>
    Network = 64,

    /// <summary>A volume that a service mounts.</summary>
    Volume = 128,
}
