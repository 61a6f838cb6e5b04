using SwarmNet.Grammar.Labels;

namespace SwarmNet.Compose;

/// <summary>Our own options under <c>deploy</c>: <c>x-NAME</c> is the service's label <c>swarmnet.NAME</c>, whose value the manager judges.</summary>
internal static class DeployWords
{
    public static IEnumerable<LabelDefinition> All =>
        KnownLabels.All.Where(label => label.ComposeKey is not null && label.Targets != LabelTargets.Network);
}
