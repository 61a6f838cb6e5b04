using System.Globalization;

namespace SwarmNet.Grammar;

/// <summary>A port, or consecutive ports.</summary>
/// <param name="First">The lowest port.</param>
/// <param name="Last">The highest port.</param>
public sealed record PortRange(uint First, uint Last)
{
    /// <summary>The number of ports.</summary>
    public uint Count => Last - First + 1;

    /// <summary>Reads <c>80</c> or <c>80-90</c>, with ports from 0 to 65535; null for any other text.</summary>
    public static PortRange? Parse(string text) =>
        text.Split('-', 2) is var ends && Number(ends[0]) is { } first && Number(ends[^1]) is { } last && first <= last
            ? new(first, last) : null;

    private static ushort? Number(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;
}
