using SwarmNet.Manager;

namespace SwarmNet.Testing;

/// <summary>The features of the managers that fixtures make: none in tests of the core. Other projects have the daemon's.</summary>
internal static class TestFeatures
{
    public static IReadOnlyList<ManagerFeature> All => [];
}
