using System.Buffers.Binary;
using System.Text;

namespace SwarmNet.Linux;

/// <summary>The fields of a tar header: POSIX's ustar (pax(1)), and what V7, GNU tar and star do differently.</summary>
internal static class TarBlock
{
    public const int Bytes = 512;
    public const int TypeFlag = 156;

    public static readonly Range Name = 0..100;
    public static readonly Range Mode = 100..108;
    public static readonly Range Uid = 108..116;
    public static readonly Range Gid = 116..124;
    public static readonly Range Size = 124..136;
    public static readonly Range Modified = 136..148;
    public static readonly Range Checksum = 148..156;
    public static readonly Range LinkName = 157..257;
    public static readonly Range Magic = 257..265;
    public static readonly Range Major = 329..337;
    public static readonly Range Minor = 337..345;
    public static readonly Range Prefix = 345..500;

    public static int Padding(long size) => (int)(-size & (Bytes - 1));

    public static bool IsGnu(ReadOnlySpan<byte> block) => block[Magic].SequenceEqual("ustar  \0"u8);

    /// <exception cref="InvalidDataException">The block is not a header.</exception>
    public static ArchiveEntry Parse(ReadOnlySpan<byte> block)
    {
        VerifyChecksum(block);
        var isUstar = block[Magic].StartsWith("ustar\0"u8);
        var isGnu = IsGnu(block);
        var prefix = isUstar ? Text(block.EndsWith("tar\0"u8) ? block[345..476] : block[Prefix]) : isGnu ? GnuPrefix(block) : "";
        return new ArchiveEntry((ArchiveEntryType)block[TypeFlag], prefix.Length > 0 ? $"{prefix}/{Text(block[Name])}" : Text(block[Name]))
        {
            LinkName = Text(block[LinkName]),
            Size = Number(block[Size]),
            Mode = (ushort)(Number(block[Mode]) & 0xFFF),
            Uid = (uint)Number(block[Uid]),
            Gid = (uint)Number(block[Gid]),
            Modified = Time(Number(block[Modified]), 0),
            Device = isUstar || isGnu ? ((uint)Number(block[Major]), (uint)Number(block[Minor])) : default,
        };
    }

    /// <summary>The header of an entry, with names cut off after 100 bytes.</summary>
    public static byte[] Format(ArchiveEntry entry)
    {
        var bytes = new byte[Bytes];
        var block = bytes.AsSpan();
        Write(block[Name], entry.Name);
        Write(block[Mode], entry.Mode);
        Write(block[Uid], entry.Uid);
        Write(block[Gid], entry.Gid);
        Write(block[Size], entry.Size);
        Write(block[Modified], Math.Max(entry.Modified.ToUnixTimeSeconds(), 0));
        block[TypeFlag] = (byte)entry.Type;
        Write(block[LinkName], entry.LinkName);
        "ustar\u000000"u8.CopyTo(block[Magic]);
        Write(block[Major], entry.Device.Major);
        Write(block[Minor], entry.Device.Minor);
        WriteChecksum(block);
        return bytes;
    }

    /// <exception cref="InvalidDataException">The block is not a header.</exception>
    public static void VerifyChecksum(ReadOnlySpan<byte> block)
    {
        // Some old programs added the bytes as signed numbers.
        var (sum, signedSum) = Sums(block);
        if (!TryOctal(block[Checksum], out var stated) || (stated != sum && stated != signedSum))
        {
            throw Invalid("its checksum is wrong");
        }
    }

    public static void WriteChecksum(Span<byte> block)
    {
        "\0 "u8.CopyTo(block[Checksum][^2..]);
        Write(block[Checksum][..^1], Sums(block).Unsigned);
    }

    /// <summary>Fills a field with a text, which is cut off if it is longer.</summary>
    public static void Write(Span<byte> field, string text)
    {
        var bytes = PathEncoding.GetBytes(text);
        field.Clear();
        bytes.AsSpan(0, Math.Min(bytes.Length, field.Length)).CopyTo(field);
    }

    public static string Text(ReadOnlySpan<byte> field) => PathEncoding.GetString(UpToZero(field));

    public static long Number(ReadOnlySpan<byte> field) => TryNumber(field, out var value) ? value : throw Invalid("a number is malformed");

    /// <summary>A time outside of what 64 bits of nanoseconds since 1970 can hold becomes 1970, as in Docker.</summary>
    public static DateTimeOffset Time(long seconds, long ticks) => seconds is < 0 or > long.MaxValue / 1_000_000_000
        ? DateTimeOffset.UnixEpoch : DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks(ticks);

    public static InvalidDataException Invalid(string reason) => new($"invalid tar header: {reason}");

    // GNU tar keeps two times where ustar has the prefix, but Go before 1.8 wrote a prefix there.
    private static string GnuPrefix(ReadOnlySpan<byte> block)
    {
        var hasTimes = (block[345] == 0 || TryNumber(block[345..357], out _)) && (block[357] == 0 || TryNumber(block[357..369], out _));
        return hasTimes || !Ascii.IsValid(UpToZero(block[Prefix])) ? "" : Text(block[Prefix]);
    }

    private static ReadOnlySpan<byte> UpToZero(ReadOnlySpan<byte> field) =>
        field.IndexOf((byte)0) is >= 0 and var end ? field[..end] : field;

    // With the first bit set, the rest is a big-endian number in two's complement.
    private static bool TryNumber(ReadOnlySpan<byte> field, out long value)
    {
        if (field[0] < 0x80)
        {
            return TryOctal(field, out value);
        }

        Int128 wide = (sbyte)(field[0] << 1) >> 1;
        foreach (var next in field[1..])
        {
            wide = (wide << 8) | next;
        }

        value = (long)wide;
        return wide == value;
    }

    private static bool TryOctal(ReadOnlySpan<byte> field, out long value)
    {
        value = 0;
        foreach (var digit in UpToZero(field.Trim(" \0"u8)))
        {
            if (digit is < (byte)'0' or > (byte)'7')
            {
                return false;
            }

            value = (value * 8) + (digit - '0');
        }

        return true;
    }

    private static (long Unsigned, long Signed) Sums(ReadOnlySpan<byte> block)
    {
        var (sum, signedSum) = (0L, 0L);
        for (var i = 0; i < Bytes; i++)
        {
            var value = i is >= 148 and < 156 ? (byte)' ' : block[i];
            sum += value;
            signedSum += (sbyte)value;
        }

        return (sum, signedSum);
    }

    private static void Write(Span<byte> field, long value)
    {
        if (value >> (3 * (field.Length - 1)) == 0)
        {
            Encoding.ASCII.GetBytes(Convert.ToString(value, 8).PadLeft(field.Length - 1, '0'), field);
            return;
        }

        BinaryPrimitives.WriteInt64BigEndian(field[^sizeof(long)..], value);
        field[0] |= 0x80;
    }
}
