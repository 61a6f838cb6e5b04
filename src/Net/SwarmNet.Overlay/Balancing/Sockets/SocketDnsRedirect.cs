using System.Net;
using SwarmNet.Linux;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>The redirection by <see cref="SocketHooks"/>: one entry of a map, and nothing in the namespace.</summary>
internal sealed class SocketDnsRedirect(NetworkNamespace ns, SocketMaps maps) : DnsRedirect
{
    private readonly Lock _lock = new();
    private readonly ulong _cookie = ns.Cookie;
    private ResolverValue? _wanted;

    public override void Set(IPAddress server, ushort udpPort, ushort tcpPort, bool keepFlows = false)
    {
        lock (_lock)
        {
            var wanted = new ResolverValue(Address.Of(server), Peer.PortOf(udpPort), Peer.PortOf(tcpPort));
            bool wasThere = maps.Resolvers.TryGetValue(_cookie, out ResolverValue before);
            _wanted = wanted;
            if (before != wanted)
            {
                maps.Resolvers[_cookie] = wanted;
            }

            if (wasThere && before.UdpPort != wanted.UdpPort)
            {
                // nginx, for one, keeps its socket.
                using var sockets = new ConnectedSockets(ns, maps);
                sockets.Reconnect(remote => remote == new Peer(before.Server, before.UdpPort), choice => choice.Asked == new Peer(wanted.Server, Peer.PortOf(53)));
            }
        }
    }

    public override IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            if (_wanted is not { } wanted || (maps.Resolvers.TryGetValue(_cookie, out ResolverValue present) && present == wanted))
            {
                return [];
            }

            if (!inspectOnly)
            {
                maps.Resolvers[_cookie] = wanted;
            }

            return [new Repair("map swarm_resolvers", "differed in 1 entry")];
        }
    }

    public override void Delete()
    {
        lock (_lock)
        {
            _wanted = null;
            maps.Resolvers.Remove(_cookie);
        }
    }
}
