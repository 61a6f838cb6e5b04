namespace SwarmNet.Compose;

/// <summary>What the files say about a bind mount beyond its request.</summary>
/// <param name="Service">The service's name in the swarm.</param>
/// <param name="Target">The path in the container.</param>
/// <param name="Position">Where the mount stands.</param>
public sealed record StackBind(string Service, string Target, SourcePosition Position)
{
    /// <summary>Whether its source belongs to the project: it is written as a relative path, or lies in the project's folder.</summary>
    public bool IsOfProject { get; init; }

    /// <summary>Whether Compose would create a missing source as a folder.</summary>
    public bool CreatesSource { get; init; }
}
