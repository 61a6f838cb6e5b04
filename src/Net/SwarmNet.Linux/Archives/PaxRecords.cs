using System.Globalization;
using System.Text;

namespace SwarmNet.Linux;

/// <summary>The records of a pax extended header, each <c>LENGTH KEY=VALUE</c> and a line feed. A value is any bytes.</summary>
internal sealed class PaxRecords
{
    public const string AttributePrefix = "SCHILY.xattr.";
    public const string SparseMap = "GNU.sparse.map";

    private readonly Dictionary<string, byte[]> _values = new(StringComparer.Ordinal);

    /// <exception cref="InvalidDataException">A record is malformed.</exception>
    public PaxRecords(ReadOnlySpan<byte> bytes)
    {
        // Sparse format 0.0 repeats two keys, which become the map of format 0.1.
        var map = new List<long>();
        foreach (var (key, value) in Split(bytes))
        {
            if (key is "GNU.sparse.offset" or "GNU.sparse.numbytes")
            {
                var isInOrder = key == "GNU.sparse.offset" == (map.Count % 2 == 0);
                map.Add(isInOrder ? Decimal(value) : throw TarBlock.Invalid("a sparse map is out of order"));
            }
            else
            {
                _values[key] = value;
            }
        }

        if (map.Count > 0)
        {
            _values[SparseMap] = Encoding.ASCII.GetBytes(string.Join(',', map));
        }
    }

    /// <summary>The records in their order. A key can occur several times.</summary>
    /// <exception cref="InvalidDataException">A record is malformed.</exception>
    public static List<(string Key, byte[] Value)> Split(ReadOnlySpan<byte> bytes)
    {
        List<(string, byte[])> records = [];
        while (!bytes.IsEmpty)
        {
            var space = bytes.IndexOf((byte)' ');
            var length = space < 0 ? 0 : Decimal(bytes[..space]);
            if (length < space + 4 || length > bytes.Length || bytes[(int)length - 1] != '\n')
            {
                throw TarBlock.Invalid("a pax record has the wrong length");
            }

            var record = bytes[(space + 1)..((int)length - 1)];
            bytes = bytes[(int)length..];
            var equals = record.IndexOf((byte)'=');
            var key = equals > 0 ? PathEncoding.GetString(record[..equals]) : throw TarBlock.Invalid("a pax record has no key");
            if ((key is "path" or "linkpath" or "GNU.sparse.name" ? record : record[..equals]).Contains((byte)0))
            {
                throw TarBlock.Invalid("a name has a zero byte");
            }

            records.Add((key, record[(equals + 1)..].ToArray()));
        }

        return records;
    }

    public static long Decimal(ReadOnlySpan<byte> digits) =>
        !digits.Contains((byte)0) && long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
            ? value : throw TarBlock.Invalid("a number is malformed");

    public static void Write(Stream target, string key, ReadOnlySpan<byte> value)
    {
        // The length counts its own digits.
        byte[] rest = [(byte)' ', .. PathEncoding.GetBytes(key), (byte)'=', .. value, (byte)'\n'];
        target.Write(Digits(rest.Length + Digits(rest.Length + Digits(rest.Length).Length).Length));
        target.Write(rest);

        static byte[] Digits(int number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Null for a missing or empty value.</summary>
    public string? Text(string key) => _values.GetValueOrDefault(key) is { Length: > 0 } value ? PathEncoding.GetString(value) : null;

    /// <summary>Null for a missing or empty value.</summary>
    public long? Number(string key) => _values.GetValueOrDefault(key) is { Length: > 0 } value ? Decimal(value) : null;

    public ArchiveEntry Apply(ArchiveEntry entry) => entry with
    {
        Name = Text("path") ?? entry.Name,
        LinkName = Text("linkpath") ?? entry.LinkName,
        Size = Number("size") ?? entry.Size,
        Uid = (uint)(Number("uid") ?? entry.Uid),
        Gid = (uint)(Number("gid") ?? entry.Gid),
        Modified = Text("mtime") is { } time ? Time(time) : entry.Modified,
        Attributes =
        [
            .. _values.Where(record => record.Key.StartsWith(AttributePrefix, StringComparison.Ordinal))
                .Select(record => KeyValuePair.Create(record.Key[AttributePrefix.Length..], record.Value)),
        ],
    };

    private static DateTimeOffset Time(string text)
    {
        var parts = text.Split('.', 2);
        var seconds = Decimal(Encoding.UTF8.GetBytes(parts[0]));
        var fraction = parts.Length > 1 ? parts[1] : "";
        return !fraction.All(char.IsAsciiDigit) ? throw TarBlock.Invalid("a time is malformed")
            : TarBlock.Time(
                text[0] == '-' ? -1 : seconds, long.Parse(fraction.PadRight(7, '0').AsSpan(0, 7), CultureInfo.InvariantCulture));
    }
}
