using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Encryption;

public sealed class ClearTextRulesTests
{
    [TestCase(1u, "000001")]
    [TestCase(4097u, "001001")]
    [TestCase(0xffffffu, "FFFFFF")]
    public void Keys_are_the_three_bytes_of_the_VXLAN_header(uint vni, string expected)
    {
        Assert.That(Convert.ToHexString(ClearTextRules.Key(vni)), Is.EqualTo(expected));
        Assert.That(ClearTextRules.Vni(ClearTextRules.Key(vni)), Is.EqualTo(vni));
        Assert.That(ClearTextTest.Datagram(vni).AsSpan(4, 3).ToArray(), Is.EqualTo(ClearTextRules.Key(vni)));
    }

    [TestCase(AddressFamily.InterNetwork, false)]
    [TestCase(AddressFamily.InterNetworkV6, true)]
    public void Only_IPv6_needs_flows_to_be_tracked(AddressFamily family, bool tracks)
    {
        var batch = new NfTablesBatch();
        ClearTextRules.Define(batch, 4789, family);
        IReadOnlyList<NfRuleEntry> rules = NfTableSnapshot.Of(batch, ClearTextRules.Table).Rules("input");
        Assert.That(rules.SelectMany(rule => rule.Expressions).OfType<NfExpression.Conntrack>().Any(), Is.EqualTo(tracks));
    }

    [Test]
    public void A_key_does_not_show_its_secret() => Assert.That(new TunnelKey(7, new byte[16]).ToString(), Is.EqualTo("key 7"));

    [Test]
    public void A_secret_of_another_length_is_refused() => Assert.That(() => new TunnelKey(7, new byte[15]), Throws.ArgumentException.With.Message.Contains("15 bytes"));
}
