using System.Net;
using System.Net.Sockets;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Linux;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Probes;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Tests.Diagnostics;

[Category("Kernel")]
public sealed class NodeProbesTests
{
    private static readonly IPAddress _address = IPAddress.Parse("192.0.2.1");

    [Test]
    public void Surveys_are_bounded_and_go_with_their_tunnel_when_nobody_ends_them()
    {
        var time = new ManualTime();
        using var host = NetworkNamespace.CreateUnpinned();
        using var probes = new NodeProbes(_address, _address, () => null, time, host);
        for (ulong token = 0; token < NodeProbes.MaxSurveys; token++)
        {
            Assert.That(probes.Open(token, 4789).InnerPort, Is.Not.Zero);
        }

        Assert.That(() => probes.Open(1000, 4789), Throws.InvalidOperationException);
        Assert.That(() => probes.SendAsync(0, new(0, [.. Enumerable.Repeat(new FrameTarget("192.0.2.2", 1, []), NodeProbes.MaxPeers + 1)], [])), Throws.ArgumentException);
        Assert.That(() => ProbeTunnel.Open(host, _address, 4789), Throws.InstanceOf<NetlinkException>());

        time.Advance(TimeSpan.FromMinutes(3));
        Assert.That(() => probes.Collect(0), Throws.InvalidOperationException);
        ProbeTunnel.Open(host, _address, 4789).Dispose();
    }

    [Test]
    public async Task Pings_through_the_tunnel_are_answered_until_the_peer_has_stopped_its_own()
    {
        var (time, peerAddress) = (new ManualTime(), IPAddress.Parse("192.0.2.2"));
        using NetworkNamespace host = NetworkNamespace.CreateUnpinned(), peerHost = NetworkNamespace.CreateUnpinned();
        using Rtnetlink links = Rtnetlink.Open(host), peerLinks = Rtnetlink.Open(peerHost);
        links.Execute(
            new RtnetlinkBatch().AddLink(new VethSpec { Name = "eth0", Peer = new VethPeer { Name = "eth0", Namespace = peerHost } }));
        foreach (var (side, address) in new[] { (links, _address), (peerLinks, peerAddress) })
        {
            side.Execute(new RtnetlinkBatch().SetUp("eth0")
                .AddAddress(new AddressEntry { Link = side.GetLink("eth0").Index, Address = address, PrefixLength = 24 }));
        }

        using var probes = new NodeProbes(_address, _address, () => null, new ManualTime(), host);
        using var peer = new NodeProbes(peerAddress, peerAddress, () => null, time, peerHost);
        var brief = TimeSpan.FromMilliseconds(100);
        Assert.That(await peer.PingTunnelsAsync([_address], 4789, brief), Is.EqualTo([false]));
        time.Advance(TimeSpan.FromSeconds(7));
        Assert.That(await probes.PingTunnelsAsync([peerAddress], 4789, TimeSpan.FromSeconds(30)), Is.EqualTo([true]));
        time.Advance(TimeSpan.FromSeconds(7));
        Assert.That(await probes.PingTunnelsAsync([peerAddress], 4789, brief), Is.EqualTo([false]));
    }

    [Test]
    public void Another_device_with_the_vni_of_test_frames_is_named_and_is_no_fault_of_the_node()
    {
        using var host = NetworkNamespace.CreateUnpinned();
        using var other = ProbeTunnel.Open(host, _address, 4789);
        using var probes = new NodeProbes(_address, _address, () => null, new ManualTime(), host);
        var end = probes.Open(1, 4789);
        Assert.That((end.Fault, end.ProbeFault), Is.EqualTo(("", "another VXLAN device has VNI 0 on 4789/udp")));
        Assert.That(probes.Collect(1).Heard, Is.Empty);
    }

    [Test]
    public void A_port_that_another_program_has_is_named_until_it_is_free()
    {
        using var host = NetworkNamespace.CreateUnpinned();
        using var probes = new NodeProbes(_address, _address, () => null, new ManualTime(), host);
        using (var other = new Socket(new SafeSocketHandle(host.OpenSocket(AF_INET, SOCK_DGRAM, 0).Release(), ownsHandle: true)))
        {
            other.Bind(new IPEndPoint(IPAddress.Any, 4789));
            Assert.That(probes.Open(1, 4789).Fault, Is.EqualTo("another program has the data path port 4789/udp"));
        }

        Assert.That(() => probes.Open(2, 4789).Fault, Is.Empty.After(30_000, 10));
    }
}
