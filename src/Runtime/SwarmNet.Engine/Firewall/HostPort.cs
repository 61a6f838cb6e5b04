using System.Globalization;

namespace SwarmNet.Engine.Firewall;

/// <summary>What a node receives from other nodes: a TCP or UDP port, or ESP, which has no ports.</summary>
internal readonly record struct HostPort(string Protocol, ushort Number)
{
    public bool IsEsp => Protocol == "esp";

    /// <summary>Reads <c>2377/tcp</c>, <c>4789/udp</c> or <c>esp</c>; null for anything else.</summary>
    public static HostPort? Parse(string? text) => text?.Split('/') switch
    {
        ["esp"] => new HostPort("esp", 0),
        [var digits, var protocol and ("tcp" or "udp")] when ushort.TryParse(digits, CultureInfo.InvariantCulture, out var number) =>
            new HostPort(protocol, number),
        _ => null,
    };

    public override string ToString() => IsEsp ? Protocol : $"{Number}/{Protocol}";
}
