namespace SwarmNet.Grammar.Labels;

/// <summary>
/// Finds the label that a misspelt name stands for. It is narrow on purpose: other tools' keys and labels must not match.
/// </summary>
internal static class LabelSpelling
{
    private const string Product = "SWARMNET";
    private const int MaxLength = 80;

    private static readonly string[] s_domains = ["com.", "io.", "org."];

    private static readonly (string Word, LabelDefinition Label)[] s_words =
    [
        .. KnownLabels.All.Where(label => !label.IsInternal)
            .SelectMany(label => label.MistakenAs.Prepend(label.ShortName).Select(word => (Fold(word), label))),
    ];

    /// <summary>For a name that starts with <c>x-</c>, or with something like <c>swarmnet.</c>.</summary>
    public static LabelDefinition? OfPrefixed(string name)
    {
        if (name.Length > MaxLength)
        {
            return null;
        }

        var isExtension = name is ['x' or 'X', '-' or '_' or '.', ..];
        var rest =
            name[(isExtension ? 2 : Array.Find(s_domains, domain => name.StartsWith(domain, StringComparison.Ordinal))?.Length ?? 0)..];
        return AfterProduct(rest).Concat(isExtension ? [rest] : []).Select(Nearest).FirstOrDefault(label => label is not null);
    }

    /// <summary>For a protection without any prefix, such as <c>accept-from</c>.</summary>
    public static LabelDefinition? OfBare(string name) =>
        name.Length > MaxLength ? null : KnownLabels.All.FirstOrDefault(label => label.IsProtection && Fold(label.ShortName) == Fold(name));

    private static string Fold(string text) => string.Concat(text.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    /// <summary>What follows each start of the name that may be the product's.</summary>
    private static IEnumerable<string> AfterProduct(string name) =>
        from end in Enumerable.Range(0, name.Length)
        let head = Fold(name[..end])
        where head == Product || (!char.IsLetterOrDigit(name[end]) && (head == "SWARM" || Spelling.Distance(head, Product) == 1))
        select name[end..];

    private static LabelDefinition? Nearest(string text)
    {
        var written = Fold(text);
        return s_words.Where(known => IsNear(written, known.Word, isOwnName: known.Word == Fold(known.Label.ShortName)))
            .OrderBy(known => Spelling.Distance(written, known.Word)).Select(known => known.Label).FirstOrDefault();
    }

    /// <summary>In a short word, another letter makes another word: "height" is no slip for "weight".</summary>
    private static bool IsNear(string written, string word, bool isOwnName) => Spelling.Distance(written, word) switch
    {
        0 => true,
        1 => isOwnName && (word.Length > 6 || written.Length != word.Length || written.Order().SequenceEqual(word.Order())),
        2 => isOwnName && word.Length > 8 && written[0] == word[0],
        _ => false,
    };
}
