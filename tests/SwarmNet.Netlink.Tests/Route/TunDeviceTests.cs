using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using SwarmNet.Linux;

namespace SwarmNet.Netlink.Route;

/// <summary>Tun and tap links, and the counters of links.</summary>
[TestFixture]
[Category("Kernel")]
public sealed class TunDeviceTests : TwinFixture
{
    [Test]
    public void A_link_outlives_the_last_reference_to_its_device()
    {
        Garbage.Abandon(() => TunDevice.Open(new TunOptions { Name = "kept" }, Ours.Host.Namespace));
        Assert.That(Ours.Netlink.GetLink("kept").Name, Is.EqualTo("kept"));
    }

    [Test]
    public void Packets_go_both_ways_are_counted_and_the_link_goes_when_it_is_closed()
    {
        using (TunDevice tun = TunDevice.Open(new TunOptions { Name = "tun%d" }, Ours.Host.Namespace))
        {
            Assert.That(tun.Name, Is.EqualTo("tun0"));
            int link = Ours.Netlink.GetLink(tun.Name).Index;
            Ours.Do(batch => batch.SetUp(link).AddAddress(new AddressEntry { Link = link, Address = Ip("10.5.0.1"), PrefixLength = 24 }));
            using Socket socket = Ours.OpenUdp();
            socket.ReceiveTimeout = 20_000;
            socket.SendTo("ping"u8, new IPEndPoint(Ip("10.5.0.2"), 9));
            socket.SendTo("second"u8, new IPEndPoint(Ip("10.5.0.2"), 9));

            byte[] p = new byte[1500];
            Assert.That((tun.Packets.Read(new byte[1500]), tun.Packets.Read(p)), Is.EqualTo((32, 34)));

            // With addresses and ports swapped the checksums still hold.
            tun.Packets.Write([.. p[..12], .. p[16..20], .. p[12..16], .. p[22..24], .. p[20..22], .. p[24..34]]);
            Assert.That(p[..socket.Receive(p)], Is.EqualTo("second"u8.ToArray()));

            LinkEntry after = Ours.Netlink.GetLink(link);
            Assert.That(after.Statistics, Is.EqualTo(default(LinkStatistics) with { ReceivedPackets = 1, ReceivedBytes = 34, SentPackets = 2, SentBytes = 66 }));
            JsonElement shown = JsonDocument.Parse(Ours.Host.Exec("ip", "-j -s link show tun0")).RootElement[0].GetProperty("stats64");
            Assert.That(shown.GetProperty("tx").GetProperty("bytes").GetUInt64(), Is.EqualTo(after.Statistics.SentBytes));
            Assert.That(after, Is.EqualTo(after with { Statistics = default }), "counters are not compared");
            Assert.That(() => TunDevice.Open(after.Tun!, Ours.Host.Namespace), Throws.TypeOf<LinuxException>().With.Property("Errno").EqualTo(Errno.EBUSY));
        }

        // A child process that another test is starting may hold the descriptor for a moment.
        Assert.That(() => Ours.Netlink.FindLink("tun0"), Is.Null.After(20_000, 10));
    }

    [Test]
    public void A_persistent_tap_is_what_the_tool_makes()
    {
        var options = new TunOptions { Name = "tap7", IsTap = true, HasPacketInfo = true, HasVnetHeader = true, IsMultiQueue = true, IsPersistent = true, Owner = 1234, Group = 4321 };
        Theirs.Run("ip", "tuntap add tap7 mode tap pi vnet_hdr multi_queue user 1234 group 4321");
        TunDevice.Open(options, Ours.Host.Namespace).Dispose();

        Assert.That(Theirs.Netlink.GetLink("tap7").Tun, Is.EqualTo(options));
        AssertAlike("ip -d", ["link set tap7 address 2:0:0:0:0:7", "link show tap7"], "user 1234", withCopy: false);
        Ours.Do(static batch => batch.DeleteLink("tap7"));
    }

    [Test]
    public void Names_that_cannot_be_are_refused()
    {
        Assert.That(() => TunDevice.Open(new TunOptions { Name = "sixteen-bytes-ab" }, Ours.Host.Namespace), Throws.ArgumentException.With.Message.Contains("15 bytes"));
        Assert.That(() => TunDevice.Open(new TunOptions { Name = "a" }, Ours.Host.Namespace), Throws.TypeOf<LinuxException>().With.Message.Contains("open tun link a"));
    }
}
