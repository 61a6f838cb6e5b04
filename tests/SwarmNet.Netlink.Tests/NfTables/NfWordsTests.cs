using System.Net;

namespace SwarmNet.Netlink.NfTables;

[TestFixture]
public sealed class NfWordsTests
{
    private static readonly IPAddress Four = IPAddress.Loopback;
    private static readonly IPAddress Six = IPAddress.IPv6Loopback;

    private static IEnumerable<TestCaseData> Mistakes =>
    [
        Mistake("port without protocol", r => r.DestinationPort(22), "say Tcp, Udp or Sctp first"),
        Mistake("port of ICMP", r => r.IcmpType(8).SourcePortIn(1, 2), "say Tcp, Udp or Sctp first"),
        Mistake("port of anything but TCP", r => r.Not.Tcp.DestinationPort(22), "say Tcp, Udp or Sctp first"),
        Mistake("translated port without protocol", r => r.DestinationNatTo(Four, 80), "say Tcp, Udp or Sctp first"),
        Mistake("two protocols", r => r.Udp.RejectWithReset(), "sees only protocol 17"),
        Mistake("two versions", r => r.Source(Four).Destination(Six), "sees only ip packets, so nothing of ip6"),
        Mistake("version against the table", r => r.Source(Four), "sees only ip6 packets", NfFamily.Ip6),
        Mistake("translation against the table", r => r.SourceNatTo(Six), "sees only ip packets", NfFamily.Ip),
        Mistake("ARP in inet", r => r.Arp.End(), "sees only inet packets"),
        Mistake("set of either version", r => r.SourceIn("s"), "say Ipv4 or Ipv6 first"),
        Mistake("Not before a verdict", r => r.Not.Accept(), "Not before something that is no match"),
        Mistake("Not before a register", r => r.Not.Ipv4Source(NfRegister.R0), "Not before something that is no match"),
        Mistake("Not at the end", r => r.Tcp.Not.End(), "Not before something that is no match"),
        Mistake("word after the verdict", r => { r.Accept(); r.Counter(); }, "The rule is finished"),
        Mistake("port too large", r => r.Tcp.DestinationPort(65536), "has 2 bytes"),
        Mistake("negative port", r => r.Tcp.DestinationPort(-1), "has 2 bytes"),
        Mistake("range backwards", r => r.Tcp.DestinationPortIn(256, 255), "from its lower end"),
        Mistake("range over two versions", r => r.SourceIn(Four, Six), "of one kind"),
        Mistake("name too long", r => r.InInterface("sixteen--letters"), "1 to 15 bytes"),
        Mistake("name of nothing", r => r.OutInterface("*"), "1 to 15 bytes"),
        Mistake("value of another length", r => r.Is(NfField.Ipv6Source, [1, 2, 3, 4]), "has 16 bytes, the value 4"),
        Mistake("bits outside the mask", r => r.SetMark(0x100, mask: 0xff), "outside of its mask"),
        Mistake("empty key", r => r.In("s"), "1 to 64 bytes"),
        Mistake("key too long", r => r.In("s", [.. Enumerable.Repeat(NfField.Mark, 17)]), "this one has 68"),
        Mistake("part of a second", r => r.Limit(1, TimeSpan.FromMilliseconds(1500)), "whole seconds"),
        Mistake("queues past the last", r => r.QueueTo(65535, count: 2), "count"),
    ];

    [TestCaseSource(nameof(Mistakes))]
    public void A_mistake_is_named(NfFamily family, Action<NfRule> write, string message) => Assert.That(
        () => write(new NfTablesBatch().AddRule(new NfTable(family, "t"), "c")),
        (Throws.InvalidOperationException.Or.InstanceOf<ArgumentException>() & Throws.Exception.With.Message.Contains(message)));

    [Test]
    public void Words_allocate_nothing()
    {
        NfWordCases.Case[] cases = [.. NfWordCases.Common.Concat(NfWordCases.Rare).Where(one => one.Families.Length > 0)];
        var batch = new NfTablesBatch();
        Assert.That(AllocationMeter.SmallestOf(rounds: 5, () =>
        {
            batch.Clear();
            foreach (NfWordCases.Case one in cases)
            {
                one.Write(batch.AddRule(new NfTable(one.Families[^1], "t"), "c"));
            }
        }), Is.Zero);
    }

    private static TestCaseData Mistake(string name, Action<NfRule> write, string message, NfFamily family = NfFamily.Inet) =>
        new TestCaseData(family, write, message).SetArgDisplayNames(name);
}
