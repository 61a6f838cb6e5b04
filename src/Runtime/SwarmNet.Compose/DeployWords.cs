using SwarmNet.Grammar.Labels;

namespace SwarmNet.Compose;

/// <summary>Our own options under <c>deploy</c> and under a network: <c>x-NAME</c> is the label <c>swarmnet.NAME</c>.</summary>
internal static class DeployWords
{
    /// <summary>Labels that only a service has. The manager judges their values.</summary>
    public static IEnumerable<LabelDefinition> All => Of(LabelTargets.Service).Except(OfContainers);

    /// <summary>
    /// Labels that containers may have. Earlier releases took these keys for other tools', so one counts only with a value of its type.
    /// </summary>
    public static IEnumerable<LabelDefinition> OfContainers => Of(LabelTargets.Container);

    public static IEnumerable<LabelDefinition> OfNetworks => Of(LabelTargets.Network);

    public static string Keys(IEnumerable<LabelDefinition> words) => string.Join(' ', words.Select(word => word.ComposeKey));

    private static IEnumerable<LabelDefinition> Of(LabelTargets target) =>
        KnownLabels.All.Where(label => label.ComposeKey is not null && label.Targets.HasFlag(target));
}
