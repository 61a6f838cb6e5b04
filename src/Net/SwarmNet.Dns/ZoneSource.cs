using System.Buffers;
using System.Text;

namespace SwarmNet.Dns;

/// <summary>A zone file that was read from disk, and the limits of what it includes.</summary>
internal sealed class ZoneSource
{
    private const int MaxDepth = 8;
    private const int MaxIncludes = 1000;

    private readonly ZoneSource _first;
    private readonly int _depth;
    private int _includes;

    private ZoneSource(string name, ZoneSource? parent) =>
        (Name, Text, _first, _depth) = (name, Decode(File.ReadAllBytes(name)), parent?._first ?? this, (parent?._depth + 1) ?? 0);

    public string Name { get; }

    public string Text { get; }

    public static ZoneSource Open(string path) => new(path, null);

    /// <exception cref="FormatException">The file cannot be read, or is one too many.</exception>
    public ZoneSource Include(string path)
    {
        if (_depth == MaxDepth || ++_first._includes > MaxIncludes)
        {
            throw new FormatException($"at most {MaxIncludes} files may be included, {MaxDepth} deep: does {path} include itself?");
        }

        try
        {
            return new(Path.Combine(Path.GetDirectoryName(Name) ?? "", path), this);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new FormatException($"{path} cannot be included: {error.Message}", error);
        }
    }

    /// <summary>
    /// A master file is a sequence of octets (RFC 1035 §5.1). One that is no UTF-8, as in a Latin-1 file, becomes the escape of itself, so
    /// that it is served as it is. Only a byte order mark says that the file has another encoding.
    /// </summary>
    private static string Decode(byte[] bytes)
    {
        if (bytes is [0xff, 0xfe, ..] or [0xfe, 0xff, ..] or [0, 0, 0xfe, 0xff, ..])
        {
            using var reader = new StreamReader(new MemoryStream(bytes));
            return reader.ReadToEnd();
        }

        var text = new StringBuilder(bytes.Length);
        Span<char> units = stackalloc char[2];
        var isEscaped = false;
        for (int at = 0, length; at < bytes.Length; at += length)
        {
            if (Rune.DecodeFromUtf8(bytes.AsSpan(at), out var rune, out length) == OperationStatus.Done)
            {
                text.Append(units[..rune.EncodeToUtf16(units)]);
            }
            else
            {
                length = 1;
                text.Append(isEscaped ? "" : "\\").Append(bytes[at]);
            }

            isEscaped = !isEscaped && bytes[at] == '\\';
        }

        return text.ToString();
    }
}
