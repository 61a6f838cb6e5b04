using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Netlink.WireGuard;

/// <summary>WireGuard beside wg(8), and a tunnel that carries a packet.</summary>
[GuestFixture]
public sealed class WireGuardGuestTests : TwinFixture
{
    private const int Link = 20;

    // RFC 7748 §6.1, as the kernel clamps them.
    private static readonly WireGuardSecret s_alice = new(Convert.FromHexString("70076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c6a"));
    private static readonly WireGuardKey s_alicePublic = new(Convert.FromHexString("8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a"));

    [SetUp]
    public void AddLinks()
    {
        foreach (Side side in new[] { Theirs, Ours })
        {
            side.Do(static batch => batch.AddLink(new WireGuardSpec { Name = "wg0", Index = Link }));
        }
    }

    [Test]
    public void What_we_set_is_what_the_tool_sets_also_when_it_takes_many_messages()
    {
        var device = new WireGuardDevice
        {
            PrivateKey = s_alice,
            ListenPort = 51_000,
            Mark = 5,
            Peers =
            [
                new WireGuardPeer { PublicKey = Key(1), PresharedKey = WireGuardSecret.Generate(), Endpoint = IPEndPoint.Parse("10.1.0.2:7"), KeepaliveSeconds = 25, AllowedAddresses = [Net("0.0.0.0/0")] },
                new WireGuardPeer { PublicKey = Key(2), Endpoint = IPEndPoint.Parse("[fd00::2]:8"), AllowedAddresses = [.. Enumerable.Range(1, 2100).Select(static i => Net($"fd00:{i:x}::/32"))] },
                new WireGuardPeer { PublicKey = Key(3) },
            ],
        };
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllLines(file,
            [
                "[Interface]", $"PrivateKey={s_alice.ToBase64()}", "ListenPort=51000", "FwMark=5",
                "[Peer]", $"PublicKey={Key(1)}", $"PresharedKey={device.Peers[0].PresharedKey!.Value.ToBase64()}", "Endpoint=10.1.0.2:7", "PersistentKeepalive=25", "AllowedIPs=0.0.0.0/0",
                "[Peer]", $"PublicKey={Key(2)}", "Endpoint=[fd00::2]:8", $"AllowedIPs={string.Join(',', device.Peers[1].AllowedAddresses)}",
                "[Peer]", $"PublicKey={Key(3)}",
            ]);
            Theirs.Host.Exec("wg", $"setconf wg0 {file}");
        }
        finally
        {
            File.Delete(file);
        }

        using WireGuardSocket theirs = WireGuardSocket.Open(Theirs.Host.Namespace);
        using WireGuardSocket ours = WireGuardSocket.Open(Ours.Host.Namespace);
        ours.Execute(ours.NewBatch().SetPeer(Link, new WireGuardPeer { PublicKey = Key(9) }).ReplaceDevice("wg0", device));
        Assert.That(Ours.Host.Exec("wg", "show wg0 dump"), Is.EqualTo(Theirs.Host.Exec("wg", "show wg0 dump")).And.Contain("fd00:834::/32"));
        WireGuardDevice listed = theirs.GetDevice("wg0");
        Assert.That((listed == device, listed.PublicKey), Is.EqualTo((true, s_alicePublic)));

        var plain = new WireGuardPeer { PublicKey = Key(1), AllowedAddresses = [Net("10.7.0.0/16")] };
        ours.Execute(ours.NewBatch()
            .SetDevice(Link, mark: 0).SetPeer(Link, plain).DeletePeer(Link, Key(2)).DeletePeer(Link, Key(2))
            .AddAllowedAddresses(Link, Key(1), Net("10.8.0.0/16")).AddAllowedAddresses(Link, Key(8), Net("10.9.0.0/16")));
        Assert.That(ours.GetDevice(Link), Is.EqualTo(device with
        {
            Mark = 0,
            Peers = [plain with { Endpoint = device.Peers[0].Endpoint, AllowedAddresses = [Net("10.7.0.0/16"), Net("10.8.0.0/16")] }, device.Peers[2]],
        }));
        Assert.That(() => ours.GetDevice("a"), Throws.TypeOf<NetlinkException>().With.Property("Errno").EqualTo(Errno.EOPNOTSUPP));
        Assert.That(() => ours.GetDevice("none"), Throws.TypeOf<NetlinkException>().With.Property("Errno").EqualTo(Errno.ENODEV));
    }

    [Test]
    public void A_tunnel_carries_a_packet_and_counts_it()
    {
        using WireGuardSocket ours = WireGuardSocket.Open(Ours.Host.Namespace);
        using WireGuardSocket theirs = WireGuardSocket.Open(Theirs.Host.Namespace);
        theirs.Execute(theirs.NewBatch()
            .SetDevice(Link, WireGuardSecret.Generate(), listenPort: 51_000)
            .SetPeer(Link, new WireGuardPeer { PublicKey = s_alicePublic, AllowedAddresses = [Net("10.5.0.1/32")] }));
        ours.Execute(ours.NewBatch()
            .SetDevice(Link, s_alice)
            .SetPeer(Link, new WireGuardPeer { PublicKey = theirs.GetDevice(Link).PublicKey!.Value, Endpoint = IPEndPoint.Parse("10.4.0.2:51000"), AllowedAddresses = [Net("10.5.0.2/32")] }));
        Ours.Do(batch => batch.AddLink(new VethSpec { Name = "wire", Index = 30, Peer = new VethPeer { Name = "wire", Index = 30, Namespace = Theirs.Host.Namespace } }));
        foreach ((Side side, int number) in new[] { (Ours, 1), (Theirs, 2) })
        {
            side.Do(batch => batch.SetUp(30).SetUp(Link)
                .AddAddress(new AddressEntry { Link = 30, Address = Ip($"10.4.0.{number}"), PrefixLength = 24 })
                .AddAddress(new AddressEntry { Link = Link, Address = Ip($"10.5.0.{number}"), PrefixLength = 24 }));
        }

        Assert.That(theirs.GetDevice(Link).Peers[0].Traffic, Is.EqualTo(default(WireGuardTraffic)));
        using Socket from = Ours.OpenUdp();
        using Socket to = Theirs.OpenUdp();
        to.Bind(IPEndPoint.Parse("10.5.0.2:9"));
        to.ReceiveTimeout = 60_000;
        DateTimeOffset start = DateTimeOffset.UtcNow;
        from.SendTo("hello"u8, to.LocalEndPoint!);
        Assert.That(to.Receive(new byte[100]), Is.EqualTo(5));

        WireGuardPeer peer = theirs.GetDevice(Link).Peers[0];
        Assert.That(peer.Endpoint, Is.EqualTo(new IPEndPoint(Ip("10.4.0.1"), ours.GetDevice(Link).ListenPort)));
        Assert.That(peer.Traffic.LastHandshake, Is.InRange(start, DateTimeOffset.UtcNow));
        Assert.That(peer.Traffic.ReceivedBytes, Is.GreaterThanOrEqualTo(148).And.GreaterThan(peer.Traffic.SentBytes), "an initiation is larger than its response");
    }

    private static WireGuardKey Key(byte fill) => new([.. Enumerable.Repeat(fill, WireGuardKey.Length)]);
}
