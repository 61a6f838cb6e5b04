using System.Globalization;
using System.Text;

namespace SwarmNet.Grammar;

/// <summary>Strings as messages show them.</summary>
public static class QuotedText
{
    /// <summary>The text in double quotes, with ASCII control characters escaped as by Go's <c>strconv.Quote</c>.</summary>
    public static string Quote(string text)
    {
        var result = new StringBuilder(text.Length + 2).Append('"');
        foreach (var c in text)
        {
            switch (c)
            {
                case '"' or '\\':
                    result.Append('\\').Append(c);
                    break;
                case '\n':
                    result.Append("\\n");
                    break;
                case '\t':
                    result.Append("\\t");
                    break;
                case '\r':
                    result.Append("\\r");
                    break;
                case < ' ' or '\x7f':
                    result.Append("\\x").Append(((int)c).ToString("x2", CultureInfo.InvariantCulture));
                    break;
                default:
                    result.Append(c);
                    break;
            }
        }

        return result.Append('"').ToString();
    }
}
