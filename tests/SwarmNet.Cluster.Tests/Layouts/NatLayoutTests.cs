namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Two sites behind 1:1 NAT without hairpinning.</summary>
[Category("Long")]
[Parallelizable]
public sealed class NatLayoutTests() : LayoutChecks("nat");
