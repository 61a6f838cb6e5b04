using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Upgrades;

/// <summary>Decides which hosts may be members by what they run. Each method returns the refusal, or null. Pure.</summary>
internal static class NodeRefusals
{
    /// <param name="view">The store.</param>
    /// <param name="joining">The node that the host would become.</param>
    public static string? OfJoin(StoreView view, Node joining) =>
        FeatureLevel.IsBelowFloor(joining) ? FeatureLevel.Refusal("this host", version: "")
        : FeatureLevel.IsDocker(joining) ? FeatureGate.RefusalOfDocker(view)
        : null;

    /// <summary>Only what a node now says of itself counts, because after a joint upgrade or a restore every stored level is old.</summary>
    /// <param name="view">The store.</param>
    /// <param name="stored">The node as it is stored.</param>
    /// <param name="description">What it now says of itself.</param>
    public static string? OfSession(StoreView view, Node stored, NodeDescription? description)
    {
        if (description is null)
        {
            return null;
        }

        var present = new Node { Id = stored.Id, Description = description };
        var wasDocker = stored.Description?.Engine is not null && FeatureLevel.IsDocker(stored);
        return FeatureLevel.IsBelowFloor(present) ? BelowFloor(present)
            : FeatureLevel.IsDocker(present) && !wasDocker ? FeatureGate.RefusalOfDocker(view)
            : null;
    }

    private static string BelowFloor(Node node) =>
        FeatureLevel.Refusal($"node {Wording.Name(node)}", Wording.Plain(FeatureLevel.VersionOf(node)));
}
