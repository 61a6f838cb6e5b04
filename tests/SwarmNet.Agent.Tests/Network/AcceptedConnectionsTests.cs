using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Network;
using SwarmNet.Netlink.SockDiag;

namespace SwarmNet.Agent.Tests.Network;

public sealed class AcceptedConnectionsTests
{
    [TestCase(SocketStates.Established, "10.0.1.3:80", "10.0.1.9:40000", 1)]
    [TestCase(SocketStates.SynReceived, "[::ffff:10.0.1.3]:80", "[::ffff:10.0.1.9]:40000", 1)]
    [TestCase(SocketStates.FinWait1, "10.0.1.3:80", "10.0.1.9:40000", 1)]
    [TestCase(SocketStates.FinWait2, "10.0.1.3:80", "10.0.1.9:40000", 0)]
    [TestCase(SocketStates.Established, "10.0.1.3:40000", "10.0.1.9:80", 0)]
    [TestCase(SocketStates.Established, "10.0.1.3:80", "10.0.1.3:40000", 0)]
    [TestCase(SocketStates.Established, "127.0.0.11:80", "127.0.0.1:40000", 0)]
    public void Those_count_that_others_have_made_and_that_may_still_carry_something(SocketStates state, string local, string remote, int count) => Assert.That(
        AcceptedConnections.Count([Entry(SocketStates.Listen, "[::]:80", "[::]:0"), Entry(state, local, remote)]), Is.EqualTo(count));

    private static SocketEntry Entry(SocketStates state, string local, string remote) => new(ProtocolType.Tcp, state, IPEndPoint.Parse(local), IPEndPoint.Parse(remote));
}
