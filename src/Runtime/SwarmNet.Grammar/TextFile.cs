using System.Text;

namespace SwarmNet.Grammar;

/// <summary>Text files as editors save them.</summary>
public static class TextFile
{
    // A noncharacter. U+FFFD would not do, because valid text may contain it.
    private const char Invalid = '\uFFFF';

    /// <summary>Decodes UTF-8, or the encoding that a byte order mark names. Invalid bytes and NUL are refused, never replaced.</summary>
    /// <param name="bytes">The file's content.</param>
    /// <param name="text">The text without its byte order mark; empty on failure.</param>
    /// <param name="invalidLine">The first line that is not text, counted from 1; 0 on success.</param>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out string text, out int invalidLine)
    {
        var (name, markLength) = bytes switch
        {
            [0xEF, 0xBB, 0xBF, ..] => ("utf-8", 3),
            [0xFF, 0xFE, 0, 0, ..] => ("utf-32", 4),
            [0, 0, 0xFE, 0xFF, ..] => ("utf-32BE", 4),
            [0xFF, 0xFE, ..] => ("utf-16", 2),
            [0xFE, 0xFF, ..] => ("utf-16BE", 2),
            _ => ("utf-8", 0),
        };
        var encoding = Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{Invalid}"));
        var decoded = encoding.GetString(bytes[markLength..]);
        var invalid = decoded.AsSpan().IndexOfAny(Invalid, '\0');
        (text, invalidLine) = invalid < 0 ? (decoded, 0) : ("", decoded.AsSpan(0, invalid).Count('\n') + 1);
        return invalid < 0;
    }
}
