using System.Runtime.CompilerServices;
using File = System.Runtime.CompilerServices.CallerFilePathAttribute;
using Line = System.Runtime.CompilerServices.CallerLineNumberAttribute;

namespace SwarmNet.Bpf.Programs;

/// <summary>A program for a tc or tcx hook: <see cref="BpfProgramType.SchedCls"/>.</summary>
public abstract class PacketProgram : FrameProgram
{
    /// <summary>TC_ACT_UNSPEC and TCX_NEXT. Unlike TC_ACT_OK, it keeps <c>tc_index</c> and lets other filters run.</summary>
    protected const int Next = -1;

    /// <summary>TC_ACT_SHOT.</summary>
    protected const int Drop = 2;

    /// <summary>An IP protocol number.</summary>
    protected const int Tcp = 6, Udp = 17, Icmp6 = 58;

    /// <summary>A value of the ECN field (RFC 3168 §5).</summary>
    protected const int NotEct = 0, Ect1 = 1, Ect0 = 2, CongestionExperienced = 3;

    /// <summary>A value of <see cref="SkBuff.PktType"/>.</summary>
    protected const int PacketHost = 0, PacketOtherHost = 3;

    /// <summary>The context.</summary>
    protected static SkBuff Skb { get; } = new(Context);

    /// <summary>CLOCK_MONOTONIC_COARSE, in nanoseconds.</summary>
    protected static Value Now => Call(BpfHelper.KtimeGetCoarseNs);

    /// <summary>Ends the program. One that names <see cref="Drop"/> or <see cref="Next"/> is refused where they mean otherwise.</summary>
    protected void Return(
        int result, [File] string file = "", [Line] int line = 0, [CallerArgumentExpression(nameof(result))] string written = "")
    {
        // The number alone does not tell: an XDP program that derives from this class may return 2 to pass a packet.
        bool drops = result == Drop && written.Contains(nameof(Drop), StringComparison.Ordinal);
        if (drops || (result == Next && written.Contains(nameof(Next), StringComparison.Ordinal)))
        {
            Code.Mistakes.RefuseTypes(
                type => type == BpfProgramType.Xdp || (drops && type == BpfProgramType.SocketFilter),
                $"{Mistakes.Place(file, line)} returns a verdict of tc: load the program as SchedCls, or derive it from XdpProgram");
        }

        Return((Value)result, file, line);
    }

    /// <summary>Leaves the packet to the kernel unless the condition holds.</summary>
    protected void Require(Condition condition, [File] string file = "", [Line] int line = 0) =>
        If(!condition, () => Return(Next, file, line), otherwise: null, file, line);

    /// <summary>Copies bytes of the packet to the stack. A packet that is too short is left to the kernel.</summary>
    /// <remarks>Without CAP_PERFMON, the verifier may require that the target is initialized.</remarks>
    protected void Read(Value to, Value offset, int length, [File] string file = "", [Line] int line = 0) =>
        Require(Call(BpfHelper.SkbLoadBytes, Context, offset, to, length) == 0, file, line);

    /// <summary>Copies the IPv4 header of an Ethernet frame to the stack. Any other packet is left to the kernel.</summary>
    protected IPv4Header ReadIPv4([File] string file = "", [Line] int line = 0)
    {
        var header = new IPv4Header(Allocate(IPv4Header.Length));
        Require(Skb.Protocol == EthernetHeader.IPv4, file, line);

        // Without CAP_PERFMON, the verifier of Linux 7.3 does not count what a helper writes as initialized.
        for (int at = 0; at < IPv4Header.Length; at += sizeof(ulong))
        {
            Set(new Field(header.Address + at, sizeof(ulong)), 0, file, line);
        }

        Read(header.Address, EthernetHeader.Length, IPv4Header.Length, file, line);
        return header;
    }

    /// <summary>Calls a helper when the packet is half changed, so that a failure must drop it.</summary>
    protected void DoOrDrop(Value call, [File] string file = "", [Line] int line = 0) =>
        If(call != 0, () => Return(Drop, file, line), otherwise: null, file, line);

    /// <summary>Copies bytes into the packet, or drops it. The flags are those of <see cref="BpfHelper.SkbStoreBytes"/>.</summary>
    protected void Write(int offset, Value from, int length, int flags = 0, [File] string file = "", [Line] int line = 0) =>
        DoOrDrop(Call(BpfHelper.SkbStoreBytes, Context, offset, from, length, flags), file, line);

    /// <summary>The same at an offset that the program computes, such as <see cref="ParsedPacket.TransportOffset"/>.</summary>
    protected void Write(Value offset, Value from, int length, int flags = 0, [File] string file = "", [Line] int line = 0) =>
        DoOrDrop(Call(BpfHelper.SkbStoreBytes, Context, offset, from, length, flags), file, line);

    /// <summary>Reduces a sum of 32-bit words to the 16 bits of the Internet checksum (RFC 1071).</summary>
    protected Value Fold(Value sum, [File] string file = "", [Line] int line = 0)
    {
        Field folded = Let(sum, file, line);
        for (int round = 0; round < 3; round++)
        {
            Set(folded, (folded & 0xffff) + (folded >> 16), file, line);
        }

        return folded;
    }
}
