using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests;

internal static class Validation
{
    /// <summary>The checks that the control API makes before it looks at the store.</summary>
    public static void Check(ServiceSpec spec)
    {
        ServiceValidator.Check(spec);
        Refuse.ByFeatures(TestFeatures.All, feature => feature.Prepare(spec.Clone()));
    }
}
