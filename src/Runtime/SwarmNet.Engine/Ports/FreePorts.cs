using System.Net.Sockets;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Ports;

/// <summary>Chooses ports that nobody claims and that no other program has on any address, each of them once.</summary>
internal sealed class FreePorts(IEnumerable<PortClaim> claims, IPortKernel kernel)
{
    // The kernel's default range of local ports ends at 60999, so outgoing connections do not take these.
    private const int First = 61000;

    private readonly Dictionary<(ProtocolType Protocol, int First), int> _next = [];

    private HashSet<GuardedPort> Claimed => field ??= [.. claims.Select(claim => claim.Key with { HostIp = null })];

    private Func<GuardedPort, PortObstacle?, PortObstacle?> Probe => field ??= kernel.NewProbe();

    /// <summary>Keeps a port from being chosen, because the same owner asks for it by number.</summary>
    public void Reserve(ProtocolType protocol, ushort number) => Claimed.Add(new GuardedPort(protocol, number));

    /// <exception cref="OverlayException">None is left.</exception>
    public ushort Next(ProtocolType protocol) => Find(protocol, First, ushort.MaxValue)
        ?? throw new OverlayException("no free port is left on this node for a port published without a number");

    /// <exception cref="OverlayException">None is left in the range.</exception>
    public ushort Next(ProtocolType protocol, ushort first, ushort last) => Find(protocol, first, last)
        ?? throw new OverlayException($"all ports are allocated from {first} to {last}: free one, or publish a wider range");

    private ushort? Find(ProtocolType protocol, int first, int last)
    {
        for (var number = _next.GetValueOrDefault((protocol, first), first); number <= last; number++)
        {
            var port = new GuardedPort(protocol, (ushort)number);
            if (Claimed.Add(port) && Probe(port, null) is null)
            {
                _next[(protocol, first)] = number + 1;
                return port.Port;
            }
        }

        return null;
    }
}
