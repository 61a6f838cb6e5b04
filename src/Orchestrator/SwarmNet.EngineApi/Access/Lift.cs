using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>A protection that a change removes or weakens.</summary>
/// <param name="Label">The label whose change does it.</param>
/// <param name="Text">A sentence that names the object, and what it loses.</param>
internal sealed record Lift(LabelDefinition Label, string Text)
{
    /// <summary>What the daemon's features find in a change of a service.</summary>
    public static List<Lift> Of(StoreView view, ServiceSpec was, ServiceSpec now) =>
        [.. view.Features.OfType<DaemonFeature>().SelectMany(feature => feature.FindLifts(view, was, now))];
}
