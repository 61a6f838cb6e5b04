namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Hosts with unequal MTUs behind a router that drops ICMP, so that path MTU discovery learns nothing.</summary>
[Category("Long")]
[Parallelizable]
public sealed class MtuNoIcmpLayoutTests() : LayoutChecks("mtu-no-icmp", nodes: 4);
