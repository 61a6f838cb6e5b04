using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Tests whether IPv4 ports of a host can be published, by binding them for a moment. It reads the host's sockets once, so use a new
/// probe for each round of tests. Not thread-safe.
/// </summary>
/// <param name="ns">The host's namespace; null for the one of this process.</param>
public sealed class PortProbe(NetworkNamespace? ns = null)
{
    /// <summary>A port that is taken on more addresses counts as taken on all.</summary>
    public const int MaxAddresses = 64;

    // Finding a process reads the descriptors of all processes.
    private const int MaxNames = 4;

    // A bind to this address fails only if a socket has the port on all addresses.
    private static readonly IPAddress _unused = IPAddress.Parse("127.255.255.254");

    private readonly Dictionary<ProtocolType, ILookup<ushort, IPAddress>> _bound = [];
    private int _names;

    /// <summary>Null when the port is free.</summary>
    /// <param name="port">The port.</param>
    /// <param name="known">The last result for it. If that still holds it is returned, which saves looking for the process.</param>
    public PortObstacle? Check(GuardedPort port, PortObstacle? known = null)
    {
        try
        {
            if (CanBind(port))
            {
                return null;
            }

            List<IPAddress> addresses = port.HostIp is null && CanBind(port with { HostIp = _unused }) ? AddressesOf(port) : [];
            if (known is not null && known.Addresses.SequenceEqual(addresses))
            {
                return known;
            }

            string? holder = _names++ < MaxNames ? PortHolder.Find(ns, port) : null;
            return new PortObstacle($"already in use by {holder ?? "a process of this host"}", addresses);
        }
        catch (OverlayException)
        {
            return new PortObstacle($"not available: {port.HostIp} is no address of this host", []);
        }
        catch (LinuxException e)
        {
            return new PortObstacle($"not available: {e.Message}", []);
        }
    }

    private bool CanBind(GuardedPort port)
    {
        using var guard = new PortGuard(ns);
        return guard.Reserve([port]).Count == 0;
    }

    private List<IPAddress> AddressesOf(GuardedPort port)
    {
        if (!_bound.TryGetValue(port.Protocol, out ILookup<ushort, IPAddress>? bound))
        {
            _bound[port.Protocol] = bound = BoundSockets.Read(ns, port.Protocol)
                .Where(static local => local.AddressFamily == AddressFamily.InterNetwork)
                .ToLookup(static local => (ushort)local.Port, static local => local.Address);
        }

        List<IPAddress> addresses = [.. bound[port.Port].Distinct().OrderBy(static address => address.ToUInt32())];
        return addresses.Count > MaxAddresses || addresses.Contains(IPAddress.Any) ? [] : addresses;
    }
}
