using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace SwarmNet.Netlink.Route;

/// <summary>The kinds of links that many hosts' kernels lack, beside ip(8).</summary>
[GuestFixture]
public sealed class LinkKindGuestTests : TwinFixture
{
    [Test]
    public void What_we_make_is_what_the_tool_makes_and_what_we_list_can_be_made_again()
    {
        Theirs.Run("ip", LinkKindSamples.All.Select(static sample => $"link add {sample.Words}"));
        Ours.Do(static batch => LinkKindSamples.All.Aggregate(batch, static (batch, sample) => batch.AddLink(sample.Spec)));
        LinkSpec[] listed = [.. LinkKindSamples.All.Select(sample => LinkKindSamples.Of(Theirs.Netlink.GetLink(sample.Spec.Name))!)];
        Assert.That(listed.Select(static spec => spec is BondSpec ? spec with { OtherData = [] } : spec), Is.EqualTo(LinkKindSamples.All.Select(static sample => sample.Spec)));
        Copy.Do(batch => listed.Aggregate(batch, static (batch, spec) => batch.AddLink(spec)));

        string[] expected = Settings(Theirs);
        Assert.That(expected, Has.Length.EqualTo(listed.Length));
        Assert.That(Settings(Ours), Is.EqualTo(expected).NoClip, "made by us");
        Assert.That(Settings(Copy), Is.EqualTo(expected).NoClip, "listed and made again");
    }

    [Test]
    public void Links_join_a_bond_and_a_vrf_and_settings_change()
    {
        const int Bond = 20, Vrf = 21, Vlan = 22;
        var vlan = new VlanSpec { Name = "v", Index = Vlan, Link = Bond, Id = 5, Master = Vrf, Up = true };
        Ours.Do(batch => batch
            .AddLink(new BondSpec { Name = "bond", Index = Bond, Mode = BondMode.ActiveBackup, Up = true })
            .SetDown(A).SetDown(B).SetMaster(A, Bond).SetMaster(B, Bond)
            .Reconfigure(Bond, new BondSpec { Name = "bond", Primary = B })
            .AddLink(new VrfSpec { Name = "red", Index = Vrf, Table = 7, Up = true })
            .AddLink(vlan)
            .Reconfigure(Vlan, vlan with { Flags = VlanFlags.LooseBinding })
            .AddAddress(new AddressEntry { Link = Vlan, Address = Ip("10.5.0.1"), PrefixLength = 24 }));

        Assert.That(Ours.Netlink.GetLink(Bond).Bond?.Primary, Is.EqualTo(B));
        Assert.That(Ours.Netlink.GetLink(A).BondPort, Is.EqualTo(new BondPortInfo(IsActive: false, IsUp: true, 0, new MacAddress(2, 0, 0, 0, 0, A))));
        Assert.That(Ours.Netlink.GetLink(B).BondPort?.IsActive, Is.True);
        Assert.That(Ours.Netlink.GetLink(Vlan).Vlan?.Flags, Is.EqualTo(VlanFlags.LooseBinding));
        Assert.That(Ours.Netlink.GetRoutes(7).Select(static route => route.Destination), Does.Contain(Net("10.5.0.0/24")));
        RuleEntry rule = Ours.Netlink.GetRules().Single(static rule => rule.UsesVrfTable);
        Ours.Do(batch => batch.AddRule(rule with { Priority = 5 }));
        Assert.That(Ours.Run("ip", "rule show"), Does.Contain("5:\tfrom all lookup [l3mdev-table]"));
    }

    // The guest of Debian 12 has no netkit: the second half runs only with a later kernel.
    [Test]
    public void A_netkit_pair_carries_packets_until_its_policy_drops_them_or_is_refused_by_name()
    {
        var spec = new NetkitSpec { Name = "nk", Index = 20, PeerDropsWithoutProgram = true, Peer = new VethPeer { Name = "peer", Index = 21, Namespace = Theirs.Host.Namespace } };
        RtnetlinkBatch add = new RtnetlinkBatch().AddLink(spec);
        if (Environment.OSVersion.Version < new Version(6, 7))
        {
            Assert.That(() => Ours.Netlink.Execute(add), Throws.TypeOf<NetlinkException>().With.Message.Contains("add link nk").And.Message.Contains("Unknown device type"));
            return;
        }

        Ours.Netlink.Execute(add);
        Theirs.Do(static batch => batch.SetUp(21));
        Ours.Do(static batch => batch.SetUp(20).AddAddress(new AddressEntry { Link = 20, Address = Ip("10.5.0.1"), PrefixLength = 24 }));
        (NetkitSpec primary, NetkitSpec peer) = (Ours.Netlink.GetLink(20).Netkit!, Theirs.Netlink.GetLink("peer").Netkit!);
        Assert.That((primary, primary.IsPrimary), Is.EqualTo((spec with { Index = 0, Peer = null }, true)));
        Assert.That((peer, peer.IsPrimary), Is.EqualTo((new NetkitSpec { Name = "peer", DropsWithoutProgram = true }, false)));
        Copy.Do(batch => batch.AddLink(primary with { IsEthernet = true, KeepsMarks = true }));
        Assert.That(Copy.Netlink.GetLink("nk").Netkit, Is.EqualTo(primary with { IsEthernet = true, KeepsMarks = true }));

        using Socket socket = Ours.OpenUdp();
        socket.SendTo("one"u8, IPEndPoint.Parse("10.5.0.2:9"));
        Ours.Do(batch => batch.Reconfigure(20, spec with { DropsWithoutProgram = true }));
        socket.SendTo("two"u8, IPEndPoint.Parse("10.5.0.2:9"));
        Assert.That((Theirs.Netlink.GetLink(21).Statistics.ReceivedPackets, Ours.Netlink.GetLink(20).Statistics.SendDrops), Is.EqualTo((1ul, 1ul)));
    }

    private static string[] Settings(Side side) =>
    [
        .. JsonDocument.Parse(side.Host.Exec("ip", "-j -d link show")).RootElement.EnumerateArray()
            .Where(static link => LinkKindSamples.All.Any(sample => sample.Spec.Name == link.GetProperty("ifname").GetString()))
            .Select(static link => $"{link.GetProperty("mtu")} {link.GetProperty("linkinfo")}"),
    ];
}
