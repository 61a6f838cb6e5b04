using SwarmNet.Bpf;

namespace SwarmNet.Overlay.Programs;

/// <summary>A program for a tc or tcx hook.</summary>
internal abstract class PacketProgram : ProgramWriter
{
    /// <summary>TC_ACT_UNSPEC and TCX_NEXT. Unlike TC_ACT_OK, it keeps <c>tc_index</c> and lets other filters run.</summary>
    protected const int Next = -1;

    /// <summary>TC_ACT_SHOT.</summary>
    protected const int Drop = 2;

    // IP protocol numbers.
    protected const int Tcp = 6, Udp = 17, Icmp6 = 58;

    // The ECN field (RFC 3168 §5).
    protected const int NotEct = 0, Ect1 = 1, Ect0 = 2, CongestionExperienced = 3;

    // linux/if_packet.h
    protected const int PacketHost = 0, PacketOtherHost = 3;

    protected static SkBuff Skb { get; } = new(Context);

    /// <summary>CLOCK_MONOTONIC_COARSE, in nanoseconds.</summary>
    protected static Value Now => Call(BpfHelper.KtimeGetCoarseNs);

    /// <summary>Leaves the packet to the kernel unless the condition holds.</summary>
    protected void Require(Condition condition) => If(!condition, () => Return(Next));

    /// <summary>Copies bytes of the packet to the stack. A packet that is too short is left to the kernel.</summary>
    protected void Read(Value to, Value offset, int length) => Require(Call(BpfHelper.SkbLoadBytes, Context, offset, to, length) == 0);

    /// <summary>Calls a helper when the packet is half changed, so that a failure must drop it.</summary>
    protected void DoOrDrop(Value call) => If(call != 0, () => Return(Drop));

    protected void Write(int offset, Value from, int length, int flags = 0) =>
        DoOrDrop(Call(BpfHelper.SkbStoreBytes, Context, offset, from, length, flags));

    /// <summary>The address of a map's value, or 0.</summary>
    protected Value Lookup(BpfObject map, Value key) => Let(Call(BpfHelper.MapLookupElem, map, key));

    protected void Update(BpfObject map, Value key, Value value) => Do(Call(BpfHelper.MapUpdateElem, map, key, value, 0));

    protected void Count(BpfCounters counters, Value index)
    {
        Value copy = Lookup(counters, Let(index).Address);
        var count = new Field(copy, sizeof(ulong));
        If(copy != 0, () => Set(count, count + 1));
    }

    /// <summary>Reduces a sum of 32-bit words to the 16 bits of the Internet checksum (RFC 1071).</summary>
    protected Value Fold(Value sum)
    {
        Field folded = Let(sum);
        for (int round = 0; round < 3; round++)
        {
            Set(folded, (folded & 0xffff) + (folded >> 16));
        }

        return folded;
    }
}
