using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Netlink.Route;

/// <summary>
/// Three namespaces that start alike, each with the veth pair a (11) and b (12): a tool changes the first, we the second, and the third gets what we list
/// of the first. The tool must see no difference between them.
/// </summary>
public abstract class TwinFixture
{
    protected const int A = 11;
    protected const int B = 12;

    private protected Side Theirs { get; private set; } = null!;

    private protected Side Ours { get; private set; } = null!;

    private protected Side Copy { get; private set; } = null!;

    [SetUp]
    public void Open() => (Theirs, Ours, Copy) = (new Side(), new Side(), new Side());

    [TearDown]
    public void Close()
    {
        Theirs.Dispose();
        Ours.Dispose();
        Copy.Dispose();
    }

    protected static IPAddress Ip(string text) => IPAddress.Parse(text);

    protected static IPNetwork Net(string text) => IPNetwork.Parse(text);

    /// <summary>What the tool prints for these commands is the same everywhere, and has a word that shows that it is about the right thing.</summary>
    protected void AssertAlike(string tool, string[] commands, string word, bool withCopy = true)
    {
        string expected = Theirs.Run(tool, commands);
        Assert.That(expected, Does.Contain(word));
        Assert.That(Ours.Run(tool, commands), Is.EqualTo(expected).NoClip, "made by us");
        if (withCopy)
        {
            Assert.That(Copy.Run(tool, commands), Is.EqualTo(expected).NoClip, "listed and written again");
        }
    }

    private protected sealed class Side : IDisposable
    {
        internal Side()
        {
            Netlink = Rtnetlink.Open(Host.Namespace);

            // Without IPv6 the links say nothing by themselves: counters count what the test sends.
            Host.Namespace.SetSysctl("net/ipv6/conf/default/disable_ipv6", "1");

            Do(batch => batch
                .AddLink(new VethSpec
                {
                    Name = "a",
                    Index = A,
                    Queues = 1,
                    Address = new MacAddress(2, 0, 0, 0, 0, A),
                    Peer = new VethPeer { Name = "b", Index = B, Queues = 1, Address = new MacAddress(2, 0, 0, 0, 0, B) },
                })
                .SetUp(A).SetUp(B)
                .AddAddress(new AddressEntry { Link = A, Address = Ip("10.1.0.1"), PrefixLength = 24 })
                .AddAddress(new AddressEntry { Link = B, Address = Ip("10.2.0.1"), PrefixLength = 24 })
                .ReplaceNeighbour(new NeighbourEntry { Link = A, Address = Ip("10.1.0.2"), LinkLayerAddress = new MacAddress(2, 0, 0, 0, 0, B) }));

            // The kernel takes note of a carrier a moment later, and sends nothing before.
            const byte Up = 6;
            Assert.That(SpinWait.SpinUntil(() => Netlink.GetLink(A).OperationalState == Up && Netlink.GetLink(B).OperationalState == Up, TimeSpan.FromSeconds(60)));
        }

        internal TestNamespace Host { get; } = new();

        internal Rtnetlink Netlink { get; }

        public void Dispose()
        {
            Netlink.Dispose();
            Host.Dispose();
        }

        internal void Do(Func<RtnetlinkBatch, RtnetlinkBatch> fill) => Netlink.Execute(fill(new RtnetlinkBatch()));

        /// <summary>Commands of ip or tc (with its options), in one process.</summary>
        internal string Run(string tool, params IEnumerable<string> commands)
        {
            string file = Path.GetTempFileName();
            try
            {
                File.WriteAllLines(file, commands);
                return Host.Exec(tool, $"-batch {file}");
            }
            finally
            {
                File.Delete(file);
            }
        }

        internal Socket OpenUdp() => new(new SafeSocketHandle(Host.Namespace.OpenSocket(RouteConstants.AF_INET, (int)SocketType.Dgram, 0).Release(), ownsHandle: true));

        /// <summary>Sends datagrams out of a, which b receives: frames of 142 bytes.</summary>
        internal void Send(int count, int port = 9)
        {
            using Socket socket = OpenUdp();
            for (int i = 0; i < count; i++)
            {
                socket.SendTo(new byte[100], new IPEndPoint(Ip("10.1.0.2"), port));
            }
        }
    }
}
