using SwarmNet.Grammar.Labels;

namespace SwarmNet.EngineApi;

/// <summary>The labels that work without any feature. Each other label that users set belongs to one feature.</summary>
internal static class CoreLabels
{
    public static IReadOnlyList<string> Names { get; } =
    [
        "affinity", "affinity.timeout", "weight", "timeout.tcp", "timeout.udp", "strategy", "move-order", "move-timeout", "pull-policy",
        "privileged", "devices", "allow-privileged", "admit", "cert-grace",
    ];

    public static IEnumerable<LabelDefinition> Others =>
        KnownLabels.All.Where(label => !label.IsInternal && !Names.Contains(label.ShortName));
}
