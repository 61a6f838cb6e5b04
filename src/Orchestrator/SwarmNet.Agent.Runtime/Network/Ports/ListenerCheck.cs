using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.SockDiag;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network.Ports;

/// <summary>Finds the target ports of a task on which nothing takes clients.</summary>
internal static class ListenerCheck
{
    private const int MaxListed = 3;

    /// <summary>Null when all is well, or when the kernel does not tell.</summary>
    public static NodeProblem? Run(SandboxState sandbox)
    {
        try
        {
            using var diag = SockDiagSocket.Open(sandbox.Namespace);

            // An unconnected UDP socket is in the state CLOSE.
            var sockets = sandbox.Targets.Select(target => target.Protocol).Distinct().SelectMany(protocol =>
                diag.GetSockets(protocol, protocol == ProtocolType.Tcp ? SocketStates.Listen : SocketStates.Closed));
            return Compare(sandbox.ServiceId, sandbox.ServiceName, sandbox.Targets, [.. sockets]);
        }
        catch (Exception e) when (e is LinuxException or NetlinkException)
        {
            return null;
        }
    }

    /// <summary>Many programs open some of their ports only on demand, so it is a warning while any port has a listener. Pure.</summary>
    public static NodeProblem? Compare(
        string serviceId, string serviceName, IReadOnlyList<GuardedPort> targets, IReadOnlyList<SocketEntry> sockets)
    {
        var bound = sockets.ToLookup(socket => (socket.Protocol, socket.Local.Port), socket => Unmapped(socket.Local.Address));
        var silent = targets.Where(target => !bound[(target.Protocol, target.Port)].Any(address => Takes(address, target))).ToList();
        if (silent.Count == 0)
        {
            return null;
        }

        var names = silent.Select(target => $"{target with { HostIp = null }}").Distinct().ToList();
        var listed = string.Join(", ", names.Take(MaxListed)) + (names.Count > MaxListed ? " and others" : "");
        var isLoopback = silent.Exists(target => bound[(target.Protocol, target.Port)].Any(IPAddress.IsLoopback));
        return new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Port,
            Subject = $"target port {listed} of service {serviceName}",
            Text = isLoopback ? "a task listens there only on its loopback address, so clients are refused"
                : "nothing listens there in a task, so clients are refused",
            Remedy = "have the program listen on 0.0.0.0 and that port, or publish the port on which it listens",
            ServiceIds = { serviceId },
            IsWarning = silent.Count < targets.Count,
        };
    }

    private static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private static bool Takes(IPAddress bound, GuardedPort target) =>
        bound.Equals(IPAddress.Any) || bound.Equals(IPAddress.IPv6Any) || bound.Equals(target.HostIp);
}
