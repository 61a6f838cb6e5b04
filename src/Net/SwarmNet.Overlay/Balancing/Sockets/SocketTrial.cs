using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.SockDiag;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>Programs that are attached may still not run, or sockets not be ended: everything is tried once, in a namespace without a pin and without a network.</summary>
internal static class SocketTrial
{
    /// <exception cref="OverlayException">Or what the kernel refused with.</exception>
    public static void Run(SocketHooks hooks)
    {
        var vip = IPAddress.Parse("192.0.2.1");
        using var ns = NetworkNamespace.CreateUnpinned();
        using var balancer = SocketBalancer.Open(hooks, $"trial {ns.Cookie}");
        try
        {
            balancer.AddClient(ns);
            balancer.SetServices([new VirtualService(vip, [])]);
            SocketError answer = Connect(ns, vip);
            if (answer != SocketError.ConnectionRefused)
            {
                throw new OverlayException($"a connect that the programs should have refused ended with {answer}.");
            }

            using var sockets = SockDiagSocket.Open(ns);
            sockets.GetSockets(ProtocolType.Udp, SocketStates.Established);
            sockets.Destroy([new SocketEntry(ProtocolType.Tcp, SocketStates.Established, new(vip, 1), new(vip, 2))]);
        }
        finally
        {
            balancer.Delete();
        }
    }

    private static SocketError Connect(NetworkNamespace ns, IPAddress vip)
    {
        using Socket socket = ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        try
        {
            socket.Connect(vip, 1);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
    }
}
