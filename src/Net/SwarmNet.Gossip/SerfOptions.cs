namespace SwarmNet.Gossip;

/// <summary>
/// Makes a node a member of a Serf pool: it announces Serf's versions and tags, and answers <c>serf keys</c>. Serf's other queries and its
/// events reach <see cref="GossipOptions.Messages"/> as plain messages.
/// </summary>
public sealed record SerfOptions
{
    /// <summary>What <c>serf members</c> shows. They replace <see cref="GossipOptions.Meta"/>, and take at most 512 bytes.</summary>
    public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Keeps the keys that <c>serf keys</c> sets, in the format of Serf's <c>-keyring-file</c>. Once it exists, it replaces
    /// <see cref="GossipOptions.Keyring"/>. Without it, a restart returns to the configured keys.
    /// </summary>
    public string? KeyringFile { get; init; }
}
