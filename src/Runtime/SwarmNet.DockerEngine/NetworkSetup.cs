namespace SwarmNet.DockerEngine;

/// <summary>How a container of a Docker engine gets into the network namespace that was made for it: the engine's API has no field for one.</summary>
public enum NetworkSetup
{
    /// <summary>By an OCI runtime, which has to be in the engine's configuration.</summary>
    Runtime,

    /// <summary>By a pause container beside it. That needs no configuration, and takes a second container's time and memory.</summary>
    Pause,
}
