using System.Net;

namespace SwarmNet.Cli.Lab;

/// <summary>A network card of a host in a routed layout. Its subnet is a /24 whose first address is the gateway.</summary>
/// <param name="Address">The card's address.</param>
internal sealed record LabCard(IPAddress Address)
{
    public const int PrefixLength = 24;

    public LabCard(string address)
        : this(IPAddress.Parse(address))
    {
    }

    public int Mtu { get; init; } = 1500;

    /// <summary>The routing table for packets from <see cref="Address"/>; null if the card has none of its own.</summary>
    public uint? Table { get; init; }

    /// <summary>The address that the router translates to and from <see cref="Address"/>; null without NAT.</summary>
    public IPAddress? PublicAddress { get; init; }

    /// <summary>The home router that the card is behind; null if it is reachable.</summary>
    public LabHome? Home { get; init; }

    public IPNetwork Subnet => new(InSubnet(0), PrefixLength);

    public IPAddress Gateway => InSubnet(1);

    private IPAddress InSubnet(byte host) => new([.. Address.GetAddressBytes()[..3], host]);
}
