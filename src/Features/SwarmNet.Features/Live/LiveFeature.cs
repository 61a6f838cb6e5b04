namespace SwarmNet.Features.Live;

/// <summary>The stream of changes that the dashboard shows. It has only routes.</summary>
internal sealed class LiveFeature : DaemonFeature;
