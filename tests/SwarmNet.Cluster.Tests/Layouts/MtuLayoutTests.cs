namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Hosts with MTUs of 1400, 1500, 9001 and 1280.</summary>
[Category("Long")]
[Parallelizable]
public sealed class MtuLayoutTests() : LayoutChecks("mtu", nodes: 4);
