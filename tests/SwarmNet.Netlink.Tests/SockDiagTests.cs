using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.SockDiag;

namespace SwarmNet.Netlink;

[Category("Kernel")]
public sealed class SockDiagTests
{
    [Test]
    public void Numbers_and_layouts_agree_with_the_headers()
    {
        var abi = new CHeaderAssertions("netinet/tcp.h", "linux/inet_diag.h", "linux/sock_diag.h");
        abi.Constants(typeof(SockDiagConstants), static name => !name.StartsWith("sizeof_", StringComparison.Ordinal));
        abi.Equal("sizeof(struct inet_diag_req_v2)", SockDiagConstants.sizeof_inet_diag_req_v2);
        abi.Equal("sizeof(struct inet_diag_msg)", SockDiagConstants.sizeof_inet_diag_msg);
        abi.Equal("offsetof(struct inet_diag_req_v2, id.idiag_cookie)", SocketEntry.IdInRequest + SocketEntry.CookieAt);
        abi.Equal("offsetof(struct inet_diag_msg, id.idiag_if)", SocketEntry.IdInMessage + SocketEntry.LinkAt);
        abi.Equal("offsetof(struct inet_diag_msg, idiag_uid)", SocketEntry.UserAt);
        abi.Equal("1 << TCP_TIME_WAIT", (int)SocketStates.TimeWait);
        abi.Equal("1 << TCP_CLOSING", (int)SocketStates.Closing);
        abi.Verify();
    }

    [TestCase("127.0.0.1")]
    [TestCase("::1")]
    public void Sockets_are_listed_and_ended(string address)
    {
        using var test = new TestNamespace();
        var server = new IPEndPoint(IPAddress.Parse(address), 80);
        using Socket listener = Open(SocketType.Stream), client = Open(SocketType.Stream), datagrams = Open(SocketType.Dgram);
        listener.Bind(server);
        listener.Listen();
        client.Connect(server);
        datagrams.Connect(server);
        using Socket accepted = listener.Accept();
        using var diag = SockDiagSocket.Open(test.Namespace);

        Assert.That(diag.GetSockets(ProtocolType.Tcp).Select(static socket => socket.State), Is.EqualTo(new[] { SocketStates.Listen, SocketStates.Established, SocketStates.Established }));
        SocketEntry entry = diag.GetSockets(ProtocolType.Tcp, SocketStates.Established, where: socket => socket.Remote.Equals(server)).Single();
        Assert.That((entry.Local, $"socket:[{entry.Inode}]"), Is.EqualTo((client.LocalEndPoint, new FileInfo($"/proc/self/fd/{client.Handle}").LinkTarget)));

        diag.Destroy([entry with { Cookie = entry.Cookie + 1 }]);
        Assert.That(diag.GetSockets(ProtocolType.Tcp), Has.Count.EqualTo(3), "another socket with the same addresses");
        diag.Destroy([entry, entry, .. diag.GetSockets(ProtocolType.Udp)]);
        Assert.That(() => client.Receive(new byte[1]), Throws.TypeOf<SocketException>().With.Property("SocketErrorCode").EqualTo(SocketError.ConnectionAborted));
        Assert.That(diag.GetSockets(ProtocolType.Udp, SocketStates.Established), Is.Empty);

        Socket Open(SocketType type) => test.Namespace.CreateSocket(server.AddressFamily, type);
    }
}
