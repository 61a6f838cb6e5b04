namespace SwarmNet.DockerEngine;

/// <summary>Where a Docker engine is, and where what belongs to our containers in it lies.</summary>
public sealed record DockerEngineOptions
{
    /// <summary>The engine's unix socket.</summary>
    public string Socket { get; init; } = "/var/run/docker.sock";

    /// <summary>
    /// The socket that a task gets when it mounts <see cref="Socket"/>, because the engine itself knows nothing of the swarm. Null leaves
    /// such mounts as they are.
    /// </summary>
    public string? TaskSocket { get; init; }

    /// <summary>Durable folder: the runtime that the engine is given.</summary>
    public required string StateFolder { get; init; }

    /// <summary>Folder of this boot: hosts files, name servers, and which network namespace is whose. The engine must see it.</summary>
    public required string RunFolder { get; init; }

    /// <summary>For new containers; null = the runtime, and pause containers where the engine cannot be given that.</summary>
    public NetworkSetup? NetworkSetup { get; init; }

    /// <summary>For how long an engine that does not answer is waited for at the start.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// How much longer than <see cref="Patience"/> the start may take: an engine may accept connections and never answer.
    /// </summary>
    internal TimeSpan OpenTimeout { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>The engine's configuration file, where it names none on its command line.</summary>
    public string ConfigurationFile { get; init; } = "/etc/docker/daemon.json";

    /// <summary>The engine's process id, which it writes down itself.</summary>
    public string ProcessIdFile { get; init; } = "/var/run/docker.pid";
}
