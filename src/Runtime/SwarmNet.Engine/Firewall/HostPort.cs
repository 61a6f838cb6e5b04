using System.Globalization;
using System.Net.Sockets;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Firewall;

/// <summary>What a host receives: a TCP, UDP or SCTP port, a range of them, or ESP, which has no ports.</summary>
internal readonly record struct HostPort(string Protocol, ushort Number)
{
    public ushort Last { get; init; } = Number;

    public bool IsEsp => Protocol == "esp";

    public bool IsRange => Last != Number;

    /// <summary>The IP protocol's number.</summary>
    public byte ProtocolNumber =>
        Protocol switch { "tcp" => Packet.Tcp, "udp" => Packet.Udp, "esp" => Packet.Esp, _ => (byte)PublishedPort.Sctp };

    /// <summary>Reads <c>2377/tcp</c>, <c>4789/udp</c>, <c>9/sctp</c> or <c>esp</c>; null for anything else.</summary>
    public static HostPort? Parse(string? text) => text?.Split('/') switch
    {
        ["esp"] => new HostPort("esp", 0),
        [var digits, var protocol and ("tcp" or "udp" or "sctp")] when ushort.TryParse(digits, CultureInfo.InvariantCulture, out var number)
            => new HostPort(protocol, number),
        _ => null,
    };

    public static HostPort Of(GuardedPort port) =>
        new(port.Protocol switch { ProtocolType.Tcp => "tcp", ProtocolType.Udp => "udp", _ => "sctp" }, port.Port);

    /// <summary>Joins single ports that follow each other.</summary>
    public static List<HostPort> Ranges(IEnumerable<HostPort> ports) =>
    [
        .. ports.Distinct().OrderBy(port => port.Protocol, StringComparer.Ordinal).ThenBy(port => port.Number).Index()
            .GroupBy(one => (one.Item.Protocol, one.Item.Number - one.Index), one => one.Item)
            .Select(run => run.First() with { Last = run.Last().Number }),
    ];

    public GuardedPort ToGuarded() => new((ProtocolType)ProtocolNumber, Number);

    /// <summary>The number, or a range with this sign between its ends.</summary>
    public string Numbers(char separator) => IsRange ? $"{Number}{separator}{Last}" : $"{Number}";

    public override string ToString() => IsEsp ? Protocol : $"{Numbers('-')}/{Protocol}";
}
