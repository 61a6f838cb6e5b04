using SwarmNet.Bpf;
using static SwarmNet.Bpf.BpfCondition;
using static SwarmNet.Bpf.BpfRegister;
using static SwarmNet.Bpf.BpfSize;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// What the fast path's programs share. R6 holds the context, and the label <see cref="Slow"/> leaves the packet to the kernel. The stack
/// holds a <see cref="FastPathMaps.Route"/>, whose outer headers are followed directly by the inner ones, and a key.
/// </summary>
internal static class PacketCode
{
    public const string Slow = "slow";

    /// <summary>TC_ACT_UNSPEC and TCX_NEXT. Unlike TC_ACT_OK, it keeps <c>tc_index</c> and lets other filters run.</summary>
    public const int Next = -1;

    /// <summary>TC_ACT_SHOT.</summary>
    public const int Drop = 2;

    /// <summary>In <c>tc_index</c> of a received packet: its <c>priority</c> is the address of the tunnel end that sent it.</summary>
    public const int SenderStamp = 1;

    public const int EthernetLength = 14;
    public const int IpLength = 20;
    public const int Overhead = 50;
    public const int Tcp = 6;

    /// <summary>ETH_P_IP as a little-endian host reads it from the wire.</summary>
    public const int EtherTypeIPv4 = 0x0008;

    // BPF_ADJ_ROOM_MAC and BPF_F_ADJ_ROOM_FIXED_GSO of linux/bpf.h.
    public const int RoomBehindMac = 1;
    public const int FixedGso = 1;

    // Stack offsets.
    public const int Route = -128;
    public const int Outer = Route + FastPathMaps.Route.HeadersOffset;
    public const int OuterIp = Outer + EthernetLength;
    public const int Udp = OuterIp + IpLength;
    public const int Vxlan = Udp + 8;
    public const int Inner = Outer + Overhead;
    public const int InnerIp = Inner + EthernetLength;
    public const int Scratch = -24;
    public const int Key = -16;

    /// <summary>Starts a program for untagged IPv4 frames.</summary>
    public static BpfAssembler Begin() => new BpfAssembler().Move(R6, R1)
        .Load(Word, R2, R6, SkBuff.protocol).JumpIf(R2, NotEqual, EtherTypeIPv4, Slow)
        .Load(Word, R2, R6, SkBuff.vlan_present).JumpIf(R2, NotEqual, 0, Slow);

    public static BpfAssembler End(this BpfAssembler code) => code.Label(Slow).Return(Next);

    /// <summary>Copies bytes of the packet to the stack.</summary>
    public static BpfAssembler Read(this BpfAssembler code, int offset, int to, int length) => code
        .Move(R1, R6).Move(R2, offset).StackAddress(R3, to).Move(R4, length).Call(BpfHelper.SkbLoadBytes).JumpIf(R0, NotEqual, 0, Slow);

    /// <summary>Overwrites the start of the packet from the stack. It is too late for the kernel's path, so a failure drops it.</summary>
    public static BpfAssembler Write(this BpfAssembler code, int from, int length) => code
        .Move(R1, R6).Move(R2, 0).StackAddress(R3, from).Move(R4, length).Move(R5, 0).Call(BpfHelper.SkbStoreBytes)
        .JumpIfZero(R0, "written").Return(Drop).Label("written");

    /// <summary>Requires that bytes on the stack have a value, as a little-endian host reads it.</summary>
    public static BpfAssembler Expect(this BpfAssembler code, BpfSize size, int at, int value) =>
        code.Load(size, R2, R10, at).JumpIf32(R2, NotEqual, value, Slow);

    public static BpfAssembler Set(this BpfAssembler code, int member, BpfOperand value) =>
        code.Move(R2, value).Store(Word, R6, member, R2);

    /// <summary>Requires that the outer headers are a whole VXLAN packet without options. Its VNI becomes that of the key.</summary>
    public static BpfAssembler ExpectTunnel(this BpfAssembler code, ushort port) => code
        .Expect(BpfSize.Byte, OuterIp + 9, 17)
        .Expect(BpfSize.Half, Udp + 2, System.Buffers.Binary.BinaryPrimitives.ReverseEndianness(port))
        .Expect(BpfSize.Byte, OuterIp, 0x45)
        .Load(BpfSize.Half, R2, R10, OuterIp + 6).JumpIf(R2, AnyBit, 0xff3f, Slow) // "more fragments" or an offset
        .Expect(Word, Vxlan, 0x08)
        .Load(Word, R2, R10, Vxlan + 4).Store(Word, R10, Key, R2);

    /// <summary>Completes the key, which has its VNI, with a MAC address from the stack.</summary>
    public static BpfAssembler KeyOfMac(this BpfAssembler code, int mac)
    {
        for (int offset = 0; offset < 6; offset += 2)
        {
            code.Load(BpfSize.Half, R2, R10, mac + offset).Store(BpfSize.Half, R10, Key + 4 + offset, R2);
        }

        return code.Store(BpfSize.Half, R10, Key + 10, 0);
    }

    /// <summary>Completes the key, which has its VNI, with an IPv4 address.</summary>
    public static BpfAssembler KeyOfAddress(this BpfAssembler code, BpfRegister address) =>
        code.Store(Word, R10, Key + 4, address).Store(Word, R10, Key + 8, 0);

    /// <summary>R0 = the end of a lease that begins now.</summary>
    public static BpfAssembler NewLease(this BpfAssembler code, TimeSpan lease) =>
        code.Call(BpfHelper.KtimeGetCoarseNs).Move64(R1, (ulong)lease.TotalNanoseconds).Add(R0, R1);

    /// <summary>Jumps unless the lease, whose end is the first member of a map's value, still runs.</summary>
    public static BpfAssembler JumpIfExpired(this BpfAssembler code, BpfRegister value, string label) =>
        code.Call(BpfHelper.KtimeGetCoarseNs).Load(DoubleWord, R1, value, 0).JumpIf(R0, GreaterOrEqual, R1, label);

    /// <summary>Ends the program: the other end of a veth pair receives the packet at once, as addressed to itself.</summary>
    /// <param name="code">The program.</param>
    /// <param name="link">The index of this end: a constant, or a register that calls preserve.</param>
    public static BpfAssembler HandOver(this BpfAssembler code, BpfOperand link) => code
        .Move(R1, R6).Move(R2, 0).Call(BpfHelper.SkbChangeType) // PACKET_HOST
        .PassOn(link);

    /// <summary><see cref="HandOver"/> for a packet whose type is PACKET_HOST already.</summary>
    public static BpfAssembler PassOn(this BpfAssembler code, BpfOperand link) =>
        code.Move(R1, link).Move(R2, 0).Call(BpfHelper.RedirectPeer).Return(R0);
}
