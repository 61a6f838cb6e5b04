namespace SwarmNet.Cli.Objects;

/// <summary>A path that a container has changed (0), added (1) or deleted (2).</summary>
internal sealed record FileChange(string Path, long Kind);
