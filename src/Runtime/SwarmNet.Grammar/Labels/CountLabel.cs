using System.Globalization;

namespace SwarmNet.Grammar.Labels;

/// <summary>A label whose value is a whole number in decimal digits.</summary>
/// <param name="name">The full name.</param>
/// <param name="least">The lowest value.</param>
/// <param name="most">The highest value.</param>
public sealed class CountLabel(string name, int least, int most) : LabelDefinition(name)
{
    /// <inheritdoc/>
    public override string TypeName => "uint";

    /// <inheritdoc/>
    public override string Expected => $"a whole number from {least} to {most}";

    /// <inheritdoc/>
    public override bool Accepts(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count >= least && count <= most;

    /// <summary>The value, or the default if the label is absent; null if there is neither.</summary>
    /// <exception cref="FormatException">It has a wrong value.</exception>
    public int? Read(IDictionary<string, string>? labels) =>
        (CheckedTextIn(labels) ?? Default) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
