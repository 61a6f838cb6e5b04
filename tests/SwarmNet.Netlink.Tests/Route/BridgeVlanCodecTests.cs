namespace SwarmNet.Netlink.Route;

/// <summary>The expected requests are those of <c>bridge vlan</c> from iproute2 6.1, recorded with strace.</summary>
[TestFixture]
public sealed class BridgeVlanCodecTests
{
    private const string Header = "07000000" + "07000000" + "00000000" + "00000000"; // ifinfomsg: AF_BRIDGE, link 7

    [Test]
    public void Add_vid_10_pvid_untagged_master() => Check(
        new RtnetlinkBatch().AddBridgeVlan(new() { Link = 7, Id = 10, Pvid = true, Untagged = true }),
        "13000500", "14001a00" + "0600000001000000" + "0800020006000a00");

    [Test]
    public void Add_vid_30_to_31_untagged_self() => Check(
        new RtnetlinkBatch().AddBridgeVlan(new() { Link = 7, Id = 30, LastId = 31, Untagged = true, Self = true }),
        "13000500", "1c001a00" + "0600000002000000" + "080002000c001e00" + "0800020014001f00");

    [TestCase(null)]
    [TestCase(1)]
    public void Del_vid_1_master(int? last) => Check(
        new RtnetlinkBatch().DeleteBridgeVlan(new() { Link = 7, Id = 1, LastId = (ushort?)last }),
        "11000500", "14001a00" + "0600000001000000" + "0800020000000100");

    [Test]
    public void Del_vid_20_to_29_self() => Check(
        new RtnetlinkBatch().DeleteBridgeVlan(new() { Link = 7, Id = 20, LastId = 29, Self = true }),
        "11000500", "1c001a00" + "0600000002000000" + "0800020008001400" + "0800020010001d00");

    [TestCase(0, null, false)]
    [TestCase(4095, null, false)]
    [TestCase(1, 4095, false)]
    [TestCase(9, 8, false)]
    [TestCase(8, 9, true)]
    public void Invalid_VLANs_leave_the_batch_empty(int id, int? last, bool pvid)
    {
        var batch = new RtnetlinkBatch();
        var vlan = new BridgeVlan { Link = 7, Id = (ushort)id, LastId = (ushort?)last, Pvid = pvid };

        Assert.That(() => batch.AddBridgeVlan(vlan), Throws.ArgumentException);
        Assert.That(batch.Length, Is.Zero);
    }

    [TestCase("03000000", false)]
    [TestCase("07000000", true)]
    public void A_listing_has_flags_and_ranges(string master, bool self)
    {
        var reader = new NetlinkReader(Convert.FromHexString(
            "44000000" + "10000200" + "0000000000000000" + Header + "08000a00" + master
            + "1c001a00" + "0800020006000a00" + "0800020008001400" + "0800020010001d00"));
        BridgeVlan[] expected =
            [new() { Link = 7, Id = 10, Pvid = true, Untagged = true, Self = self }, new() { Link = 7, Id = 20, LastId = 29, Self = self }];

        Assert.That(reader.TryRead(out NetlinkMessage message), Is.True);
        Assert.That(BridgeVlanCodec.TryParse(message, out List<BridgeVlan> vlans), Is.True);
        Assert.That(vlans, Is.EqualTo(expected));
    }

    private static void Check(RtnetlinkBatch batch, string typeAndFlags, string attributes)
    {
        Assert.That(Convert.ToHexStringLower(batch.Written[4..8]), Is.EqualTo(typeAndFlags));
        Assert.That(Convert.ToHexStringLower(batch.Written[16..]), Is.EqualTo(Header + attributes));
    }
}
