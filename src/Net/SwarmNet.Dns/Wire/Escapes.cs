using System.Globalization;
using System.Text;

namespace SwarmNet.Dns;

/// <summary><c>\X</c> and <c>\DDD</c> in names and texts (RFC 1035 §5.1).</summary>
internal static class Escapes
{
    /// <summary>Takes one octet off a text that is not empty.</summary>
    public static bool TryTake(ref ReadOnlySpan<byte> text, out byte octet)
    {
        var length = text[0] != '\\' ? 1 : text is [_, >= (byte)'0' and <= (byte)'9', ..] ? 4 : 2;
        octet = length <= text.Length ? text[length - 1] : default;
        if (length > text.Length || (length == 4 && !byte.TryParse(text[1..4], NumberStyles.None, CultureInfo.InvariantCulture, out octet)))
        {
            return false;
        }

        text = text[length..];
        return true;
    }

    public static byte[] Read(string text)
    {
        List<byte> octets = [];
        for (ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text); !rest.IsEmpty;)
        {
            octets.Add(TryTake(ref rest, out var octet) ? octet : throw new FormatException($"expected a character or three digits up to 255 after each \\ in \"{text}\""));
        }

        return [.. octets];
    }

    public static string Write(ReadOnlySpan<byte> octets, string special = "")
    {
        var text = new StringBuilder();
        foreach (char c in octets)
        {
            text.Append(c is < ' ' or > '~' ? $"\\{(int)c:000}" : c is '"' or '\\' || special.Contains(c, StringComparison.Ordinal) ? $"\\{c}" : $"{c}");
        }

        return text.ToString();
    }
}
