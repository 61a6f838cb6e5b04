namespace SwarmNet.Grammar.Labels;

/// <summary>Checks the labels of an object against <see cref="KnownLabels"/>.</summary>
public static class LabelRegistry
{
    /// <summary>The start of every name.</summary>
    public const string Prefix = "swarmnet.";

    private const int MaxWarnings = 16;

    private static readonly Dictionary<string, LabelDefinition> s_byName = KnownLabels.All.ToDictionary(label => label.Name);

    /// <summary>The definition of a full name; null if there is none.</summary>
    public static LabelDefinition? Find(string name) => s_byName.GetValueOrDefault(name);

    /// <summary>
    /// The label that a name or a Compose key is, or nearly is: <c>swarmnet.isolated</c>, <c>x-accept_from</c>. Null for other tools'
    /// names, and for the labels that SwarmNet writes.
    /// </summary>
    public static LabelDefinition? FindMeant(string name) =>
        Find(name) is { } label ? (label.IsInternal ? null : label) : LabelSpelling.OfPrefixed(name);

    /// <summary>Why a label must not be written to an object; null if it may be.</summary>
    public static string? Refusal(LabelTargets target, string name, string text)
    {
        var canBeProtected = target is LabelTargets.Service or LabelTargets.Container or LabelTargets.Network;
        return Find(name) switch
        {
            null => canBeProtected && FindMeant(name) is { IsProtection: true } ? Unknown(name) : null,
            var label when label.Targets.HasFlag(target) => label.Accepts(text) ? null : label.Wrong(text).Message,
            { IsProtection: true } label when canBeProtected => Misplaced(label, target),
            { MustBeInPlace: true } label when target is LabelTargets.Service or LabelTargets.Container => Misplaced(label, target),
            _ => null,
        };
    }

    /// <summary>One sentence for each label that is unknown, misspelt, misplaced or has a wrong value; 16 at most.</summary>
    public static IEnumerable<string> Warnings(LabelTargets target, IEnumerable<KeyValuePair<string, string>> labels) => labels
        .OrderBy(label => label.Key, StringComparer.Ordinal)
        .Select(label => Find(label.Key) switch
        {
            null => Unknown(label.Key),
            { IsInternal: false } known when !known.Targets.HasFlag(target) => Misplaced(known, target),
            _ => Refusal(target, label.Key, label.Value),
        })
        .OfType<string>()
        .Take(MaxWarnings);

    /// <summary>Null for another tool's label.</summary>
    private static string? Unknown(string name)
    {
        var isOurs = name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase);
        var meant = (FindMeant(name) ?? LabelSpelling.OfBare(name))?.ShortName ?? (isOurs ? Suggestion(name[Prefix.Length..]) : null);
        var question = meant is null ? "" : $": did you mean \"{Prefix}{meant}\"?";
        return meant is null && !isOurs ? null : $"the label {QuotedText.Quote(name)} is unknown and has no effect{question}";
    }

    private static string? Suggestion(string shortName)
    {
        // Without the common prefix, which would make all names seem near.
        var names = KnownLabels.All.Where(label => !label.IsInternal).Select(label => label.ShortName).ToList();
        return Spelling.Nearest(shortName, names)
            ?? names.Find(name => shortName.Length > 2 && name.StartsWith(shortName, StringComparison.OrdinalIgnoreCase));
    }

    private static string Misplaced(LabelDefinition label, LabelTargets target)
    {
        var (owner, remedy) = label.Targets switch
        {
            var all when all.HasFlag(LabelTargets.Service) => ("the service", "--label, or 'labels' under 'deploy' in a Compose file"),
            LabelTargets.Container => ("the containers", "--container-label, or 'labels' outside of 'deploy' in a Compose file"),
            LabelTargets.Network => ("networks", $"'swarm network update --{label.ShortName}'"),
            LabelTargets.Swarm => ("the swarm", $"'swarm update --{label.ShortName}'"),
            _ => ("nodes", "'swarm node update --label-add'"),
        };
        var place = target == LabelTargets.Container ? "its containers" : $"the {target.ToString().ToLowerInvariant()}";
        return $"{label.Name} is a label of {owner}, not of {place}: use {remedy}";
    }
}
