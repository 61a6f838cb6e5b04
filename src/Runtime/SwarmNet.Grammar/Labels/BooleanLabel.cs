namespace SwarmNet.Grammar.Labels;

/// <summary>A label that is <c>true</c> or <c>false</c>. It has no other spellings, because nodes and scripts compare its text.</summary>
/// <param name="name">The full name.</param>
public sealed class BooleanLabel(string name) : LabelDefinition(name)
{
    /// <inheritdoc/>
    public override string TypeName => "bool";

    /// <inheritdoc/>
    public override string Expected => "true or false";

    /// <inheritdoc/>
    public override bool Accepts(string text) => text is "true" or "false";

    /// <summary>The value; false if the label is absent.</summary>
    /// <exception cref="FormatException">It has another value.</exception>
    public bool Read(IDictionary<string, string>? labels) => CheckedTextIn(labels) == "true";

    internal override FormatException Wrong(string text) => new($"the label {Name} must be {Expected}, not {QuotedText.Quote(text)}");
}
