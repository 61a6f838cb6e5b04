namespace SwarmNet.Engine.Containers;

/// <summary>Where a container is in its life.</summary>
public enum ContainerState
{
    /// <summary>Made, never started.</summary>
    Created,

    /// <summary>Its first process runs.</summary>
    Running,

    /// <summary>Its processes are frozen.</summary>
    Paused,

    /// <summary>It has ended, and is started again in a moment.</summary>
    Restarting,

    /// <summary>Its first process has ended, or never began.</summary>
    Exited,
}
