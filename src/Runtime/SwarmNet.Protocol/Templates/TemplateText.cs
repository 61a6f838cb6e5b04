using System.Globalization;
using SwarmNet.Grammar;

namespace SwarmNet.Protocol.Templates;

/// <summary>Values as Go's strconv and fmt print them.</summary>
public static class TemplateText
{
    /// <summary>strconv.Quote.</summary>
    public static string Quote(string text) => QuotedText.Quote(text);

    /// <summary>A double as Go's %v prints it.</summary>
    public static string Float(double value)
    {
        var text = value.ToString("R", CultureInfo.InvariantCulture);
        var magnitude = Math.Abs(value);
        if (magnitude != 0 && (magnitude < 1e-4 || magnitude >= 1e21))
        {
            text = value.ToString("0.################e+00", CultureInfo.InvariantCulture);
        }

        return text;
    }
}
