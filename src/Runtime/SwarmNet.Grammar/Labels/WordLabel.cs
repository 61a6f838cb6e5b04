namespace SwarmNet.Grammar.Labels;

/// <summary>A label whose value is one of two or more words.</summary>
/// <param name="name">The full name.</param>
/// <param name="words">The values.</param>
public sealed class WordLabel(string name, params string[] words) : LabelDefinition(name)
{
    /// <summary>The values.</summary>
    public IReadOnlyList<string> Words => words;

    /// <inheritdoc/>
    public override string TypeName => "string";

    /// <inheritdoc/>
    public override string Expected => $"{string.Join(", ", words[..^1])} or {words[^1]}";

    /// <inheritdoc/>
    public override bool Accepts(string text) => words.Contains(text);

    /// <summary>The value; null if the label is absent.</summary>
    /// <exception cref="FormatException">It has another value.</exception>
    public string? Read(IDictionary<string, string>? labels) => CheckedTextIn(labels);
}
