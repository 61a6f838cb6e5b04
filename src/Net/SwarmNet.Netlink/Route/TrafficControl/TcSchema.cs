using System.Runtime.CompilerServices;
using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>The attributes of requests about traffic control, for error messages.</summary>
internal static class TcSchema
{
    internal static NetlinkAttributeSet Message { get; } = new NetlinkAttributeSet(Unsafe.SizeOf<tcmsg>())
        .With(TCA_KIND).With(TCA_CHAIN).AddSelected(TCA_OPTIONS, nameof(TCA_OPTIONS), TCA_KIND, OptionsOf);

    private static NetlinkAttributeSet? OptionsOf(string kind) => kind switch
    {
        "htb" => new NetlinkAttributeSet().With(TCA_HTB_PARMS).With(TCA_HTB_INIT).With(TCA_HTB_DIRECT_QLEN).With(TCA_HTB_RATE64).With(TCA_HTB_CEIL64),
        "tbf" => new NetlinkAttributeSet().With(TCA_TBF_PARMS).With(TCA_TBF_RATE64).With(TCA_TBF_PRATE64),
        "netem" => new NetlinkAttributeSet(Unsafe.SizeOf<tc_netem_qopt>()),
        "bpf" => new NetlinkAttributeSet().With(TCA_BPF_ACT).With(TCA_BPF_CLASSID).With(TCA_BPF_FD).With(TCA_BPF_NAME).With(TCA_BPF_FLAGS).With(TCA_BPF_FLAGS_GEN),
        "u32" => new NetlinkAttributeSet().With(TCA_U32_CLASSID).With(TCA_U32_HASH).With(TCA_U32_SEL).With(TCA_U32_ACT).With(TCA_U32_FLAGS),
        _ => null,
    };
}
