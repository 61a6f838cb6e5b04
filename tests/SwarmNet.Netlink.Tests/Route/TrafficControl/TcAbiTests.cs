using SwarmNet.Linux;

namespace SwarmNet.Netlink.Route.TrafficControl;

[TestFixture]
[Category("Kernel")]
public sealed class TcAbiTests
{
    [Test]
    public void Numbers_and_layouts_agree_with_the_headers()
    {
        var abi = new CHeaderAssertions(
            "linux/rtnetlink.h", "linux/if_ether.h", "linux/pkt_sched.h", "linux/pkt_cls.h", "linux/gen_stats.h", "linux/tc_act/tc_gact.h", "linux/tc_act/tc_mirred.h");
        abi.Constants(typeof(TcConstants), static _ => true);
        foreach (Type type in typeof(tcmsg).Assembly.GetTypes().Where(static type => type.Namespace == typeof(tcmsg).Namespace && char.IsLower(type.Name[0])))
        {
            abi.Struct(type, $"struct {type.Name}");
        }

        abi.Struct(typeof(tc_netem_reorder), "struct tc_netem_corrupt");
        abi.Equal("offsetof(struct gnet_stats_basic, packets)", 8);
        abi.Equal("ETH_P_ALL", TcFilter.AllProtocols);
        abi.Values<TcVerdict>("TC_ACT_", "OK", "RECLASSIFY", "SHOT", "PIPE", "STOLEN", "REDIRECT", "UNSPEC");
        abi.Values<MirredMode>("TCA_", "EGRESS_REDIR", "EGRESS_MIRROR", "INGRESS_REDIR", "INGRESS_MIRROR");
        abi.Equal("TCA_CLS_FLAGS_SKIP_HW", (long)TcOffload.SkipHardware);
        abi.Equal("TCA_CLS_FLAGS_SKIP_SW", (long)TcOffload.SkipSoftware);
        Assert.That(abi.Count, Is.GreaterThan(190), "reflection must have found the numbers");
        abi.Verify();
    }
}
