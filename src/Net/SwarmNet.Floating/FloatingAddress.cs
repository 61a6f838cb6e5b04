using System.Net;

namespace SwarmNet.Floating;

/// <summary>An address that this host shares with others.</summary>
/// <param name="Address">An IPv4 or IPv6 address.</param>
/// <param name="Peers">Where the other hosts get heartbeats, at most <see cref="FloatingHost.MaxPeers"/>.</param>
public sealed record FloatingAddress(IPAddress Address, IReadOnlyList<IPAddress> Peers)
{
    /// <summary>The default is <see cref="Fitness.Willing"/>.</summary>
    public Fitness Fitness { get; init; } = Fitness.Willing;

    /// <summary>What counts instead while this host holds the address. A higher one keeps it from moving for a passing doubt.</summary>
    public Fitness? FitnessAsHolder { get; init; }
}
