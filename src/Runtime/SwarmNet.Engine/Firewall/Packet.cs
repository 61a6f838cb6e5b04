using System.Net;

namespace SwarmNet.Engine.Firewall;

/// <summary>A kind of packet that firewall rules are evaluated for. Its marks are unknown.</summary>
/// <param name="In">The link that it arrives on.</param>
/// <param name="Out">The link that it is forwarded to; the default value for a packet to the host itself.</param>
internal sealed record Packet(PacketLink In, PacketLink Out)
{
    public const byte Tcp = 6;
    public const byte Udp = 17;
    public const byte Esp = 50;

    // IANA's first dynamic port, which no rule for a service's replies matches.
    private const ushort ClientPort = 49152;

    // Addresses of the AS112 project are global, and no firewall has a reason to name them.
    private static readonly IPAddress s_stranger = IPAddress.Parse("192.31.196.77"), s_ipv6Stranger = IPAddress.Parse("2001:4:112::77");

    public bool IsIPv6 { get; init; }

    /// <summary>Null when it can be any address.</summary>
    public IPAddress? Source { get; init; }

    /// <summary>Null when it can be any address.</summary>
    public IPAddress? Destination { get; init; }

    /// <summary>Whether it goes to a port that is kept open, and so has that mark.</summary>
    public bool IsKept { get; init; }

    /// <summary>Whether it is known to have only TCP's flag SYN.</summary>
    public bool IsSyn => Protocol == Tcp && !IsEstablished;

    /// <summary>IP protocol number.</summary>
    public byte Protocol { get; init; } = Tcp;

    /// <summary>Null when it can be any port.</summary>
    public ushort? SourcePort { get; init; }

    /// <summary>Null when it can be any port.</summary>
    public ushort? DestinationPort { get; init; }

    /// <summary>Whether its conntrack state is ESTABLISHED rather than NEW.</summary>
    public bool IsEstablished { get; init; }

    /// <summary>Whether its connection went through DNAT.</summary>
    public bool IsDnat { get; init; }

    /// <summary>The same packet from a client that no rule names.</summary>
    public Packet FromStranger() => this with { Source = IsIPv6 ? s_ipv6Stranger : s_stranger };

    /// <summary>A client's first packet to a port of the host.</summary>
    public static Packet To(HostPort port, PacketLink link, bool ipv6) =>
        new(link, default) { IsIPv6 = ipv6, Protocol = port.ProtocolNumber, SourcePort = ClientPort, DestinationPort = port.Number };
}

/// <summary>A link, which rules match by name or by index.</summary>
internal readonly record struct PacketLink(string? Name, int Index);
