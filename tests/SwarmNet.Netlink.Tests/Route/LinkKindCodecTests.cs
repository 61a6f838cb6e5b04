using System.Diagnostics.CodeAnalysis;
using System.Net;
using FsCheck.Fluent;

namespace SwarmNet.Netlink.Route;

[TestFixture]
public sealed class LinkKindCodecTests
{
    [Test]
    public void What_is_written_is_read() => Property.RoundTrips(
        from flags in Generators.Bool.ArrayOf(5)
        let netkit = new NetkitSpec { Name = "n", IsEthernet = flags[0], DropsWithoutProgram = flags[1], PeerDropsWithoutProgram = flags[2], KeepsMarks = flags[3], PeerKeepsMarks = flags[4] }
        from spec in Gen.Elements([netkit, .. LinkKindSamples.All.Select(static sample => sample.Spec)])
        from name in Generators.LinkName
        from other in Generators.Unknown
        select spec with { Name = name, OtherData = other },
        static (spec, writer) => ((RtnetlinkBatch)writer).AddLink(spec),
        static (in NetlinkMessage message, [MaybeNullWhen(false)] out LinkSpec spec) => (spec = LinkEntry.TryParse(message, out LinkEntry? link) ? LinkKindSamples.Of(link) : null) is not null,
        static () => new RtnetlinkBatch());

    [Test]
    public void A_netkit_pair_has_the_numbers_of_the_kernels_header()
    {
        var batch = new RtnetlinkBatch().AddLink(new NetkitSpec { Name = "n", Peer = new VethPeer { Name = "p" }, PeerDropsWithoutProgram = true, KeepsMarks = true });
        Assert.That(Convert.ToHexStringLower(batch.Written), Does.EndWith(
            "0b000100" + "6e65746b69740000" + "48000280" // KIND, DATA
            + "08000300" + "00000000" + "08000400" + "02000000" // POLICY pass, PEER_POLICY drop
            + "08000500" + "01000000" + "08000600" + "00000000" + "08000700" + "01000000" // MODE L3, SCRUB none, PEER_SCRUB default
            + "1c000180" + new string('0', 32) + "06000300" + "70000000")); // PEER_INFO: ifinfomsg, IFNAME
    }

    [Test]
    public void What_the_kernel_would_misunderstand_says_why_and_leaves_the_batch_as_it_was()
    {
        var batch = new RtnetlinkBatch();
        foreach ((LinkSpec spec, string words) in new (LinkSpec, string)[]
        {
            (new VlanSpec { Name = "v", Link = 1, Id = 1, EgressPriorities = [(1, 8)] }, "0 to 7"),
            (new BondSpec { Name = "b", ArpTargets = [IPAddress.IPv6Loopback] }, "IPv4"),
            (new GreSpec { Name = "g", Local = IPAddress.Loopback, Remote = IPAddress.IPv6Loopback }, "one address family"),
            (new GreSpec { Name = "g", Remote = IPAddress.IPv6Loopback, Tos = 4 }, "no TOS"),
            (new GreSpec { Name = "g", EncapsulationLimit = 4 }, "over IPv4"),
            (new GeneveSpec { Name = "e", Vni = 1 << 24 }, "16777215"),
        })
        {
            Assert.That(() => batch.AddLink(spec), Throws.InstanceOf<ArgumentException>().With.Message.Contains(words));
        }

        Assert.That((batch.Count, batch.Length), Is.EqualTo((0, 0)));
    }
}
