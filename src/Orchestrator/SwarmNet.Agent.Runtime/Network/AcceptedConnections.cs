using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.SockDiag;

namespace SwarmNet.Agent.Network;

/// <summary>The TCP connections that a task serves, by the sockets of its namespace: neither those that it has made, nor those within itself.</summary>
internal static class AcceptedConnections
{
    // In the other states the client has acknowledged all that the task will ever send.
    private const SocketStates Open =
        SocketStates.SynReceived | SocketStates.Established | SocketStates.CloseWait | SocketStates.FinWait1 | SocketStates.Closing | SocketStates.LastAck;

    /// <summary>Null when the kernel does not tell.</summary>
    public static int? Count(string namespacePath)
    {
        try
        {
            using var ns = NetworkNamespace.Open(namespacePath);
            using var diag = SockDiagSocket.Open(ns);
            return Count(diag.GetSockets(ProtocolType.Tcp, Open | SocketStates.Listen));
        }
        catch (Exception e) when (e is LinuxException or NetlinkException)
        {
            return null;
        }
    }

    public static int Count(IReadOnlyList<SocketEntry> sockets)
    {
        var ports = sockets.Where(s => s.State == SocketStates.Listen).Select(s => s.Local.Port).ToHashSet();
        return sockets.Count(s => (s.State & Open) != 0 && ports.Contains(s.Local.Port) && !s.Remote.Address.Equals(s.Local.Address) && !IPAddress.IsLoopback(s.Remote.Address));
    }
}
