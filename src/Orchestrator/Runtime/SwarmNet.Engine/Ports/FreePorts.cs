using System.Net.Sockets;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Ports;

/// <summary>Chooses ports that nobody claims and that no other program has on any address, each of them once.</summary>
internal sealed class FreePorts(IEnumerable<PortClaim> claims, IPortKernel kernel)
{
    // The kernel's default range of local ports ends at 60999, so outgoing connections do not take these.
    private const int First = 61000;

    private readonly Dictionary<ProtocolType, int> _next = [];

    private HashSet<GuardedPort> Claimed => field ??= [.. claims.Select(claim => claim.Key with { HostIp = null })];

    private Func<GuardedPort, PortObstacle?, PortObstacle?> Probe => field ??= kernel.NewProbe();

    /// <exception cref="OverlayException">None is left.</exception>
    public ushort Next(ProtocolType protocol)
    {
        for (var number = _next.GetValueOrDefault(protocol, First); number <= ushort.MaxValue; number++)
        {
            var port = new GuardedPort(protocol, (ushort)number);
            if (!Claimed.Contains(port) && Probe(port, null) is null)
            {
                _next[protocol] = number + 1;
                return port.Port;
            }
        }

        throw new OverlayException("no free port is left on this node for a port published without a number");
    }
}
