using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Network.Ports;
using SwarmNet.Netlink.SockDiag;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Agent.Tests.Network;

[TestFixture]
public sealed class ListenerCheckTests
{
    private static readonly GuardedPort _web = new(ProtocolType.Tcp, 80, IPAddress.Parse("10.0.0.5"));

    [TestCase("0.0.0.0:80", null)]
    [TestCase("[::]:80", null)]
    [TestCase("10.0.0.5:80", null)]
    [TestCase("[::ffff:10.0.0.5]:80", null)]
    [TestCase("10.0.1.5:80", "nothing listens")]
    [TestCase("0.0.0.0:8080", "nothing listens")]
    [TestCase("127.0.0.1:80", "only on its loopback address")]
    [TestCase("[::1]:80", "only on its loopback address")]
    public void A_listener_counts_only_where_clients_arrive(string local, string? text) =>
        Assert.That(ListenerCheck.Compare("s", "web", [_web], [Listener(local)])?.Text, text is null ? Is.Null : Does.Contain(text));

    [Test]
    public void One_silent_port_among_others_is_a_warning()
    {
        var problem = ListenerCheck.Compare("s", "web", [_web, _web with { Protocol = ProtocolType.Udp }], [Listener("0.0.0.0:80")])!;
        Assert.That((problem.Subject, problem.IsWarning), Is.EqualTo(("target port 80/udp of service web", true)));
    }

    private static SocketEntry Listener(string local) =>
        new(ProtocolType.Tcp, SocketStates.Listen, IPEndPoint.Parse(local), new IPEndPoint(IPAddress.Any, 0));
}
