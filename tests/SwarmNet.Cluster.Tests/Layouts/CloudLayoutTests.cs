namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>A cloud network that overlaps the default address pool, with strict reverse path filtering and no spoofed sources.</summary>
[Parallelizable]
public sealed class CloudLayoutTests() : LayoutChecks("cloud", nodes: 3);
