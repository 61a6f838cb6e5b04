using System.Net;
using System.Net.Sockets;
using SwarmNet.Dns.Tests.Core;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Dns.Tests.Namespaces;

/// <summary>A fresh namespace, and clients in it.</summary>
internal sealed class AskingNamespace : IDisposable
{
    public NetworkNamespace Namespace { get; } = NetworkNamespace.Create(Path.Combine(Path.GetTempPath(), $"swarmnet-dns-{Guid.NewGuid():n}"));

    public static string Ask(Socket socket, DnsName name)
    {
        var query = Asking.Query(name);
        socket.Send(socket.SocketType == SocketType.Stream ? [0, (byte)query.Length, .. query] : query);
        return Receive(socket);
    }

    public static string Receive(Socket socket)
    {
        var buffer = new byte[512];
        return Asking.Show(buffer[(socket.SocketType == SocketType.Stream ? 2 : 0)..socket.Receive(buffer)]);
    }

    public Socket Connect(IPEndPoint server, bool isTcp = false)
    {
        var opened = Namespace.OpenSocket(server.AddressFamily == AddressFamily.InterNetwork ? AF_INET : AF_INET6, isTcp ? SOCK_STREAM : SOCK_DGRAM, 0);
        var socket = new Socket(new SafeSocketHandle(opened.Release(), ownsHandle: true)) { ReceiveTimeout = 60_000 };
        socket.SetRawSocketOption(SOL_SOCKET, SO_RCVBUFFORCE, BitConverter.GetBytes(8 << 20));
        socket.Connect(server);
        return socket;
    }

    public void Dispose()
    {
        Namespace.Dispose();
        NetworkNamespace.Delete(Namespace.Path);
    }
}
