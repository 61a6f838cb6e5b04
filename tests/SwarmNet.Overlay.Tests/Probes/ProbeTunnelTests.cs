using System.Net;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Probes;

[TestFixture]
[Category("Kernel")]
public sealed class ProbeTunnelTests
{
    [TestCase("10.99.0.", "", 1500, true)]
    [TestCase("fd99::", "", 1500, true)]
    [TestCase("10.99.0.", "meta length > 1400", 1400, true)]
    [TestCase("fd99::", "meta length > 1400", 1400, true)]
    [TestCase("10.99.0.", "@th,448,16 != 0", 1500, false)] // the inner checksum
    public void The_receiver_tells_what_got_through_and_hears_no_other_token(string prefix, string dropped, int largest, bool hasOffloaded)
    {
        using var net = new TestNet();
        net.Switch("switch", "eth0", ("a", "10.99.0.1/24"), ("b", "10.99.0.2/24"));
        net.Exec("a", "ip addr add fd99::1/64 dev eth0 nodad");
        net.Exec("b", "ip addr add fd99::2/64 dev eth0 nodad");
        if (dropped.Length > 0)
        {
            net.Exec("b", $"nft \"add table inet t; add chain inet t c {{ type filter hook input priority 0; }}; add rule inet t c udp dport 4790 {dropped} drop\"");
        }

        IPAddress target = IPAddress.Parse(prefix + 2);
        using (ProbeTunnel a = ProbeTunnel.Open(net["a"], IPAddress.Parse(prefix + 1), 4790), b = ProbeTunnel.Open(net["b"], target, 4790))
        using (ProbeSocket sender = a.Listen(0x1_00000002), high = a.Listen(0x3_00000002), low = a.Listen(0x1_00000003), receiver = b.Listen(0x1_00000002))
        {
            high.Send(1, target, receiver.Port, []);
            low.Send(2, target, receiver.Port, []);
            sender.Send(7, target, receiver.Port, [1501, 1500, 1401, 1400]);
            Assert.That(() => receiver.Collect(), Is.EqualTo(new[] { new HeardFrames(7, largest, hasOffloaded) }).After(30_000, 10));
            Assert.That(net.Exec("b", "ss -Huln"), Does.Contain(":4790"));
        }

        Assert.That(() => net.Exec("b", "ss -Huln"), Is.Empty.After(30_000, 10));
    }

    [Test]
    public void A_host_behind_NAT_hears_frames_for_its_advertised_address()
    {
        using var net = new TestNet();
        net.Switch("switch", "eth0", ("a", "10.99.0.1/24"), ("b", "10.99.0.2/24"));
        net.Exec("a", "nft \"add table t; add chain t c { type nat hook output priority -100; }\"");
        net.Exec("a", "nft add rule t c ip daddr 10.99.0.22 dnat to 10.99.0.2");
        IPAddress advertised = IPAddress.Parse("10.99.0.22");
        using ProbeTunnel a = ProbeTunnel.Open(net["a"], IPAddress.Parse("10.99.0.1"), 4790);
        using ProbeTunnel b = ProbeTunnel.Open(net["b"], IPAddress.Parse("10.99.0.2"), advertised, 4790);
        using ProbeSocket sender = a.Listen(1), receiver = b.Listen(1);
        sender.Send(7, advertised, receiver.Port, [1500]);
        Assert.That(() => receiver.Collect(), Is.EqualTo(new[] { new HeardFrames(7, 1500, true) }).After(30_000, 10));
    }
}
