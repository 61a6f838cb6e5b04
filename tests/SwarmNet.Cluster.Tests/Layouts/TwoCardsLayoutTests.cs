namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>A public card for management and a private one for the data path, each with its own routing table.</summary>
[Category("Long")]
[Parallelizable]
public sealed class TwoCardsLayoutTests() : LayoutChecks("two-cards");
