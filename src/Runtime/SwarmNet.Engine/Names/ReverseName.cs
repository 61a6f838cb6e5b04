using System.Globalization;
using SwarmNet.Dns;

namespace SwarmNet.Engine.Names;

/// <summary><c>4.3.2.1.in-addr.arpa</c> (RFC 1035 §3.5), and 32 nibbles under <c>ip6.arpa</c> (RFC 3596 §2.5).</summary>
internal static class ReverseName
{
    /// <summary>The address, in a buffer of 16 zeros; empty for any other <see cref="WireName"/>.</summary>
    public static ReadOnlySpan<byte> Parse(scoped ReadOnlySpan<byte> name, Span<byte> buffer)
    {
        var isIPv6 = name.EndsWith("\u0003ip6\u0004arpa\0"u8);
        var suffix = isIPv6 ? "\u0003ip6\u0004arpa\0"u8 : "\u0007in-addr\u0004arpa\0"u8;
        for (var i = isIPv6 ? 31 : 3; i >= 0; i--, name = WireName.Parent(name))
        {
            if ((isIPv6 && name[0] != 1) || !byte.TryParse(name.Slice(1, name[0]), isIPv6 ? NumberStyles.AllowHexSpecifier : NumberStyles.None, CultureInfo.InvariantCulture, out var part))
            {
                return [];
            }

            buffer[isIPv6 ? i / 2 : i] |= (byte)(isIPv6 && i % 2 == 0 ? part << 4 : part);
        }

        return name.SequenceEqual(suffix) ? buffer[..(isIPv6 ? 16 : 4)] : [];
    }
}
