using System.Net;
using System.Text;
using static SwarmNet.Dns.RecordText;

namespace SwarmNet.Dns;

/// <summary>The SvcParams of SVCB and HTTPS records as text (RFC 9460 §2.1, §7, appendix A).</summary>
internal static class ServiceParameters
{
    private static readonly string[] s_keys = ["mandatory", "alpn", "no-default-alpn", "port", "ipv4hint", "ech", "ipv6hint", "dohpath"];

    public static byte[] Read(IEnumerable<string> words)
    {
        SortedDictionary<uint, byte[]> values = [];
        foreach (var parts in words.Select(word => word.Split('=', 2)))
        {
            if (!values.TryAdd(Key(parts[0]), Value(parts[0], Encoding.Latin1.GetString(Unquote(parts.ElementAtOrDefault(1) ?? "")))))
            {
                throw new FormatException($"the parameter {parts[0]} is given twice");
            }
        }

        var mandatory = values.GetValueOrDefault(0u, []).Chunk(2).Select(Number).ToList();
        return mandatory.Distinct().Count(key => key != 0 && values.ContainsKey(key)) == mandatory.Count
            ? [.. values.SelectMany(IEnumerable<byte> (value) => [.. BigEndian(value.Key, 2), .. BigEndian((uint)value.Value.Length, 2), .. value.Value])]
            : throw new FormatException("expected other parameters of the record in \"mandatory\", each once");
    }

    /// <summary>Null for bytes that no text stands for.</summary>
    public static string? Write(byte[] data)
    {
        List<string> words = [];
        for (int at = 0, end; at + 4 <= data.Length && (end = at + 4 + (int)Number(data[(at + 2)..(at + 4)])) <= data.Length; at = end)
        {
            var key = Name(Number(data[at..(at + 2)]));
            var text = Text(key, data[(at + 4)..end]);
            words.Add(text.Length == 0 ? key : $"{key}=\"{Escapes.Write(Encoding.Latin1.GetBytes(text))}\"");
        }

        try
        {
            return Read(words).SequenceEqual(data) ? string.Join(' ', words) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>Why a zone file may not have these parameters; null when it may.</summary>
    public static string? Mistake(byte[] data) => Write(data) is not { } text ? "has malformed parameters"
        : text.Split(' ') is var words && words.Contains("no-default-alpn")
            && !words.Any(word => word.StartsWith("alpn=", StringComparison.Ordinal))
            ? "has no-default-alpn without alpn"
            : null;

    private static string Name(uint key) => key < s_keys.Length ? s_keys[key] : $"key{key}";

    private static uint Key(string name) => Array.IndexOf(s_keys, name) is >= 0 and var key ? (uint)key
        : name.StartsWith("key", StringComparison.Ordinal) ? Number(name[3..], ushort.MaxValue)
        : throw new FormatException($"expected one of {string.Join(", ", s_keys)}, or key and a number, found \"{name}\"");

    /// <summary><paramref name="text"/> has one character for each byte.</summary>
    private static byte[] Value(string key, string text) => key switch
    {
        "mandatory" => [.. Items(text).Select(Key).Order().SelectMany(one => BigEndian(one, 2))],
        "alpn" => [.. Items(text).Select(Encoding.Latin1.GetBytes).SelectMany(WithLength)],
        "no-default-alpn" when text.Length > 0 => throw new FormatException("no-default-alpn takes no value"),
        "port" => BigEndian(Number(text, ushort.MaxValue), 2),
        "ipv4hint" or "ipv6hint" => [.. Items(text).SelectMany(one => Address(one, key == "ipv4hint" ? 4 : 16))],
        "ech" => Convert.FromBase64String(text),
        _ => Encoding.Latin1.GetBytes(text),
    };

    private static string Text(string key, byte[] value) => key switch
    {
        "mandatory" => string.Join(',', value.Chunk(2).Select(Number).Select(Name)),
        "alpn" => string.Join(',', Protocols(value)),
        "port" => $"{Number(value)}",
        "ipv4hint" or "ipv6hint" => string.Join(',', value.Chunk(key == "ipv4hint" ? 4 : 16).Where(one => one.Length is 4 or 16).Select(one => new IPAddress(one))),
        "ech" => Convert.ToBase64String(value),
        _ => Encoding.Latin1.GetString(value),
    };

    private static IEnumerable<string> Protocols(byte[] value)
    {
        for (var at = 0; at < value.Length && at + value[at] < value.Length; at += value[at] + 1)
        {
            yield return Encoding.Latin1.GetString(value, at + 1, value[at]).Replace(@"\", @"\\", StringComparison.Ordinal).Replace(",", @"\,", StringComparison.Ordinal);
        }
    }

    private static IEnumerable<string> Items(string list)
    {
        var item = new StringBuilder();
        for (var i = 0; i <= list.Length; i++)
        {
            if (i < list.Length && list[i] != ',')
            {
                item.Append(list[list[i] == '\\' && i + 1 < list.Length ? ++i : i]);
                continue;
            }

            yield return item.Length > 0 ? item.ToString() : throw new FormatException($"expected values with commas between them, found \"{list}\"");
            item.Clear();
        }
    }
}
