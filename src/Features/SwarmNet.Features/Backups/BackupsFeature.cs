namespace SwarmNet.Features.Backups;

/// <summary>The backup of a swarm's state. It has only routes, because the daemon itself restores one.</summary>
internal sealed class BackupsFeature : DaemonFeature;
