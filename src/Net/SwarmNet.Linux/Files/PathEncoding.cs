using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace SwarmNet.Linux;

/// <summary>
/// Converts between file names, which are bytes, and strings without loss. A byte that is not part of valid UTF-8 becomes a lone
/// surrogate from U+DC80 to U+DCFF, as in Python's PEP 383. This package understands such strings; <c>System.IO</c> does not.
/// </summary>
public static class PathEncoding
{
    private const int Escape = 0xDC00;

    /// <summary>Decodes a name.</summary>
    public static string GetString(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            return Encoding.UTF8.GetString(bytes);
        }

        var text = new char[bytes.Length];
        var length = 0;
        while (Utf8.ToUtf16(bytes, text.AsSpan(length), out var read, out var written, replaceInvalidSequences: false) is var status)
        {
            length += written;
            if (status == OperationStatus.Done)
            {
                break;
            }

            text[length++] = (char)(Escape + bytes[read]);
            bytes = bytes[(read + 1)..];
        }

        return new string(text, 0, length);
    }

    /// <summary>Encodes a name.</summary>
    public static byte[] GetBytes(string text)
    {
        var bytes = new byte[Encoding.UTF8.GetByteCount(text)];
        Array.Resize(ref bytes, Encode(text, bytes));
        return bytes;
    }

    /// <summary>Returns the number of bytes written, which is at most what <see cref="Encoding.UTF8"/> needs.</summary>
    internal static int Encode(ReadOnlySpan<char> text, Span<byte> bytes)
    {
        var length = 0;
        while (true)
        {
            var status = Utf8.FromUtf16(text, bytes[length..], out var read, out var written, replaceInvalidSequences: false);
            length += written;
            if (status == OperationStatus.Done)
            {
                return length;
            }

            if (text[read] - Escape is >= 0x80 and <= 0xFF and var escaped)
            {
                bytes[length++] = (byte)escaped;
            }
            else
            {
                length += Rune.ReplacementChar.EncodeToUtf8(bytes[length..]);
            }

            text = text[(read + 1)..];
        }
    }
}
