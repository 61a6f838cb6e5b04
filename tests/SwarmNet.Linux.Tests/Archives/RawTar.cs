using System.Text;

namespace SwarmNet.Linux.Tests.Archives;

/// <summary>Builds tar archives byte by byte, including forms that no library writes. Each character of a text is one byte.</summary>
internal sealed class RawTar
{
    public const string Ustar = "ustar\u000000";
    public const string Gnu = "ustar  \0";

    /// <summary>What <c>setcap cap_setuid=ep</c> writes.</summary>
    public const string SetuidCapability = "\u0001\0\0\u0002\u0080\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0";

    private readonly List<byte> _bytes = [];

    public static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    public static string Octal(long value, int digits = 11) => Convert.ToString(value, 8).PadLeft(digits, '0') + "\0";

    /// <summary>Adds a header and its content. The fields, each an offset and its bytes, replace the defaults.</summary>
    public RawTar Entry(char type, string name, string content = "", params (int Offset, string Text)[] fields)
    {
        var block = new byte[512];
        (int, string)[] defaults =
        [
            (0, name), (100, type == '5' ? "0000755" : "0000644"), (108, "0000000"), (116, "0000000"), (124, Octal(content.Length)),
            (136, Octal(1_000_000)), (148, "        "), (156, type.ToString()), (257, Ustar),
        ];
        foreach (var (offset, text) in defaults.Concat(fields))
        {
            Bytes(text).CopyTo(block, offset);
        }

        Bytes(Octal(block.Sum(value => value), 6)).CopyTo(block, 148);
        _bytes.AddRange(block);
        return Blocks(content);
    }

    public RawTar Blocks(string content)
    {
        _bytes.AddRange(Bytes(content));
        _bytes.AddRange(new byte[-content.Length & 511]);
        return this;
    }

    public RawTar File(string name, string content = "") => Entry('0', name, content);

    public RawTar Folder(string name, string mode = "0000755", int uid = 0) => Entry('5', name, "", (100, mode), (108, Octal(uid, 7)));

    public RawTar Link(char type, string name, string target) => Entry(type, name, "", (157, target));

    public RawTar Pax(params string[] records) => Entry('x', "pax", string.Concat(records.Select(record =>
        Enumerable.Range(1, 9).Select(digits => $"{record.Length + 2 + digits} {record}\n").First(line => line.StartsWith(
            $"{line.Length} ", StringComparison.Ordinal)))));

    /// <summary>A file of 9000 bytes with "ab" at 1000 and "c" at 5000, in one of GNU tar's sparse formats.</summary>
    public RawTar Sparse(string format, string name) => format switch
    {
        "0.0" => Pax(
            "GNU.sparse.size=9000", "GNU.sparse.numblocks=2", "GNU.sparse.offset=1000", "GNU.sparse.numbytes=2", "GNU.sparse.offset=5000",
            "GNU.sparse.numbytes=1").File(name, "abc"),
        "0.1" => Pax("GNU.sparse.size=9000", "GNU.sparse.numblocks=2", "GNU.sparse.map=1000,2,5000,1", $"GNU.sparse.name={name}")
            .File("GNUSparseFile.0/x", "abc"),
        "1.0" => Pax("GNU.sparse.major=1", "GNU.sparse.minor=0", "GNU.sparse.realsize=9000", $"GNU.sparse.name={name}")
            .File("GNUSparseFile.0/x", "3\n1000\n2\n5000\n1\n9000\n0\n".PadRight(512, '\0') + "abc"),
        _ => Entry('S', name, "", (257, Gnu), (124, Octal(3)), (386, Octal(1000) + Octal(2)), (482, "\u0001"), (483, Octal(9000)))
            .Blocks(Octal(5000) + Octal(1)).Blocks("abc"),
    };

    /// <summary>The content of <see cref="Sparse"/>.</summary>
    public static byte[] SparseContent() => [.. new byte[1000], .. "ab"u8, .. new byte[3998], .. "c"u8, .. new byte[3999]];

    /// <summary>The archive, without end blocks.</summary>
    public byte[] ToArray() => [.. _bytes];
}
