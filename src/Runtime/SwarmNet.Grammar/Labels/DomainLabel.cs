namespace SwarmNet.Grammar.Labels;

/// <summary>A label whose value is a domain that fits into the kernel's name of a host's domain.</summary>
internal sealed class DomainLabel(string name) : LabelDefinition(name)
{
    private const int MaxLength = 64;

    public override string TypeName => "string";

    public override string Expected => $"a domain such as example.com, of at most {MaxLength} characters";

    public override bool Accepts(string text) =>
        text.Length is > 0 and <= MaxLength && text.All(one => char.IsAsciiLetterOrDigit(one) || one is '.' or '-' or '_');
}
