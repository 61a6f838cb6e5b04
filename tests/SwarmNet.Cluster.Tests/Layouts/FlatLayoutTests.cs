namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>One subnet, as in the other tests. A check that fails here too has not failed because of its layout.</summary>
[Category("Long")]
[Parallelizable]
public sealed class FlatLayoutTests() : LayoutChecks("flat");
