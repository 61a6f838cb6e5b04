using SwarmNet.Grammar.Labels;

namespace SwarmNet.Grammar;

/// <summary>The spellings of true and false that Compose takes, which are those of YAML 1.1.</summary>
internal static class YamlSwitch
{
    /// <summary><c>true</c> or <c>false</c>; null for any other text.</summary>
    public static string? Of(string text) => text.ToLowerInvariant() switch
    {
        "true" or "yes" or "y" or "on" => "true",
        "false" or "no" or "n" or "off" => "false",
        _ => null,
    };

    /// <summary>The label's text for what its Compose key says. A key takes all spellings, and its label has only one.</summary>
    public static string LabelText(LabelDefinition label, string written) =>
        !label.Accepts(written) && Of(written) is { } plain && label.Accepts(plain) ? plain : label.Portable(written);
}
