namespace SwarmNet.Cli.Objects;

/// <summary>A node whose entries a list of the whole swarm lacks.</summary>
internal sealed record SilentNode(string NodeID);
