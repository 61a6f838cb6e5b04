namespace SwarmNet.Protocol;

/// <summary>Text that a worker or a container has chosen must not steer a terminal.</summary>
public static class Printable
{
    /// <summary>The text with a space for each control character (Unicode's category Cc).</summary>
    public static string Of(string text) => text.Any(char.IsControl) ? string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c)) : text;
}
