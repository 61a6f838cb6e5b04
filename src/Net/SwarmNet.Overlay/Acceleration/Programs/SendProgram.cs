using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>For the host's end of a transit link: sends an encapsulated packet by the link that its mark names.</summary>
internal sealed class SendProgram : PacketProgram
{
    public SendProgram(FastPathMaps maps)
    {
        Field uplink = Let(Skb.Mark);
        If(uplink == 0, () => Return(Drop));
        Set(Skb.Mark, 0);
        Count(maps.Counters, FastPathMaps.Fast);
        Return(Call(BpfHelper.Redirect, uplink, 0));
    }
}
