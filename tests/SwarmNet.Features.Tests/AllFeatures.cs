using SwarmNet.Features;
using SwarmNet.Manager;

namespace SwarmNet.Testing;

/// <summary>The features of the managers that fixtures make: the daemon's own list.</summary>
internal static class TestFeatures
{
    public static IReadOnlyList<ManagerFeature> All { get; } = [.. FeatureList.All.Select(entry => entry.Feature)];
}
