namespace SwarmNet.Grammar.Labels;

/// <summary>
/// A label with a syntax of its own. The code that acts on it checks its value, often together with the rest of the object.
/// </summary>
internal sealed class TextLabel(string name, string expected, string typeName = "string") : LabelDefinition(name)
{
    public override string TypeName => typeName;

    public override string Expected => expected;

    public Func<string, string>? MakePortable { get; init; }

    public override bool Accepts(string text) => true;

    public override string Portable(string text) => MakePortable?.Invoke(text) ?? text;
}
