using SwarmNet.Bpf;
using static SwarmNet.Bpf.BpfCondition;
using static SwarmNet.Bpf.BpfOperation;
using static SwarmNet.Bpf.BpfRegister;
using static SwarmNet.Bpf.BpfSize;
using static SwarmNet.Overlay.Acceleration.PacketCode;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>The fast path's programs in the namespace of one network, all for ingress hooks. Pure.</summary>
internal sealed class NetworkPrograms(FastPathMaps maps, uint vni)
{
    // BPF_F_ADJ_ROOM_ENCAP_L3_IPV4, _L4_UDP, _L2_ETH and _L2(14) of linux/bpf.h.
    private const ulong EncapsulateEthernetInUdp = 2 | 16 | 64 | ((ulong)EthernetLength << 56);

    // net.ipv4.ip_local_port_range of a new namespace, from which a VXLAN device takes its source ports.
    private const int FirstSourcePort = 32_768;
    private const int SourcePorts = 60_999 - FirstSourcePort;

    private const int SourcePort = Scratch + 2;

    private const int MaxFrameBytes = ushort.MaxValue - Overhead;

    /// <summary>
    /// For an endpoint's port: delivers a frame to a local endpoint, or encapsulates it as the kernel last did for its destination. Without
    /// a lease, it stamps the frame with its size for <see cref="HostPrograms.Learn"/>.
    /// </summary>
    /// <param name="transit">Index of the network's end of its transit link.</param>
    public BpfAssembler FromEndpoint(int transit)
    {
        BpfAssembler code = Begin()
            .Set(SkBuff.tc_index, 0)
            .Read(0, Inner, EthernetLength + IpLength)
            .Store(Word, R10, Key, FastPathMaps.OnWire(vni))

            // The sender guard's rule: the source address is that of this port's endpoint.
            .Load(Word, R9, R6, SkBuff.ifindex)
            .KeyOfMac(Inner + 6).Lookup(maps.Endpoints, Key).JumpIfZero(R0, Slow)
            .Load(Word, R2, R0, FastPathMaps.Endpoint.PortOffset).JumpIf(R2, NotEqual, R9, Slow)
            .KeyOfMac(Inner).Lookup(maps.Endpoints, Key).JumpIfZero(R0, "remote")
            .Load(Word, R7, R0, FastPathMaps.Endpoint.PortOffset).JumpIf(R7, Equal, R9, Slow)
            .HandOver(R7)
            .Label("remote");
        ChooseSourcePort(Measure(code))
            .Lookup(maps.Routes, Key).JumpIfZero(R0, "stamp")
            .Move(R7, R0).JumpIfExpired(R7, "stamp")
            .Load(BpfSize.Half, R2, R7, FastPathMaps.Route.SizeOffset).JumpIf(R8, Greater, R2, "stamp");
        return BuildHeaders(code)
            .Move(R1, R6).Move(R2, Overhead).Move(R3, RoomBehindMac).Move64(R4, FixedGso | EncapsulateEthernetInUdp)
            .Call(BpfHelper.SkbAdjustRoom).JumpIf(R0, NotEqual, 0, Slow)
            .Write(Outer, Overhead + EthernetLength)
            .Set(SkBuff.mark, R8)
            .HandOver(transit)
            .Label("stamp").Set(SkBuff.tc_index, R8)
            .End();
    }

    /// <summary>
    /// For the VXLAN device: grants a lease to the sender of a packet that <see cref="HostPrograms.Receive"/> has stamped. It delivers
    /// past the bridge, whose queue would let the packets that follow overtake this one.
    /// </summary>
    public BpfAssembler FromTunnel(TimeSpan lease) => Begin()
        .Store(Word, R10, Key, FastPathMaps.OnWire(vni))
        .Load(Word, R2, R6, SkBuff.tc_index).JumpIf(R2, NotEqual, SenderStamp, "deliver")
        .Load(Word, R3, R6, SkBuff.priority).KeyOfAddress(R3)
        .Set(SkBuff.tc_index, 0).Set(SkBuff.priority, 0)
        .NewLease(lease).Store(DoubleWord, R10, Scratch, R0).Update(maps.Senders, Key, Scratch)
        .Label("deliver")
        .Read(0, Inner, EthernetLength).KeyOfMac(Inner).Lookup(maps.Endpoints, Key).JumpIfZero(R0, Slow)
        .Load(Word, R7, R0, FastPathMaps.Endpoint.PortOffset).HandOver(R7)
        .End();

    /// <summary>
    /// For the network's end of its transit link: delivers what the host has decapsulated to the port that its mark names. A packet that is
    /// sent over the link in the ordinary way loses its mark between the namespaces, and is dropped.
    /// </summary>
    public static BpfAssembler FromHost() => new BpfAssembler().Move(R6, R1)
        .Load(Word, R7, R6, SkBuff.mark).Set(SkBuff.mark, 0).PassOn(R7);

    /// <summary>R9 = the length of the frame, R8 = that of its largest segment on the wire.</summary>
    private static BpfAssembler Measure(BpfAssembler code) => code
        .Load(Word, R9, R6, SkBuff.len).JumpIf(R9, Greater, MaxFrameBytes, Slow)
        .Move(R8, R9)
        .Load(Word, R7, R6, SkBuff.gso_size).JumpIfZero(R7, "measured")
        .Expect(BpfSize.Byte, InnerIp, 0x45).Expect(BpfSize.Byte, InnerIp + 9, Tcp)
        .Read(EthernetLength + IpLength + 12, Scratch, 1) // TCP's data offset, in words
        .Load(BpfSize.Byte, R8, R10, Scratch).Compute(ShiftRight, R8, 4).Compute(ShiftLeft, R8, 2)
        .Add(R8, R7).Add(R8, EthernetLength + IpLength).JumpIf(R8, Greater, MaxFrameBytes, Slow)
        .Label("measured");

    /// <summary>
    /// Both paths must give a flow the same source port, or its packets would change routes and queues. The kernel scales the flow's hash
    /// to the port range (udp_flow_src_port of net/udp.h), with or without the last port depending on its version. So the hash is replaced
    /// by the smallest one of that port, on which all versions agree.
    /// </summary>
    private static BpfAssembler ChooseSourcePort(BpfAssembler code) => code
        .Move(R1, R6).Call(BpfHelper.GetHashRecalc)
        .Compute32(BpfOperation.Move, R2, R0).Compute(Multiply, R2, SourcePorts).Compute(ShiftRight, R2, 32)
        .Move(R3, R2).Add(R3, FirstSourcePort).ToBigEndian(R3, 16).Store(BpfSize.Half, R10, SourcePort, R3)
        .Compute(ShiftLeft, R2, 32).Compute(Divide, R2, SourcePorts).Add(R2, 1)
        .Move(R3, R2).Compute32(ShiftLeft, R3, 16).Compute32(Xor, R2, R3) // the kernel does the same, which undoes it
        .Move(R1, R6).Call(BpfHelper.SetHash);

    /// <summary>Puts the outer headers on the stack, from the route in R7 and the length in R9. R8 = the uplink.</summary>
    private BpfAssembler BuildHeaders(BpfAssembler code)
    {
        for (int offset = FastPathMaps.Route.SizeOffset; offset < Vxlan - Route; offset += 4)
        {
            code.Load(Word, R2, R7, offset).Store(Word, R10, Route + offset, R2);
        }

        code.Load(Word, R8, R7, FastPathMaps.Route.LinkOffset)
            .Store(Word, R10, Vxlan, 0x08).Store(Word, R10, Vxlan + 4, FastPathMaps.OnWire(vni))
            .Move(R2, R9).Add(R2, Overhead - EthernetLength).ToBigEndian(R2, 16).Store(BpfSize.Half, R10, OuterIp + 2, R2)
            .Move(R2, R9).Add(R2, Overhead - EthernetLength - IpLength).ToBigEndian(R2, 16).Store(BpfSize.Half, R10, Udp + 4, R2)
            .Load(BpfSize.Half, R2, R10, SourcePort).Store(BpfSize.Half, R10, Udp, R2)
            .Store(BpfSize.Half, R10, Udp + 6, 0) // no checksum (RFC 7348 §5)
            .Call(BpfHelper.GetPrandomU32).Store(BpfSize.Half, R10, OuterIp + 4, R0)

            // ECN is the inner header's, where "congestion experienced" becomes ECT(0): INET_ECN_encapsulate of net/inet_ecn.h.
            .Load(BpfSize.Byte, R3, R10, InnerIp + 1).Compute(And, R3, 3).JumpIf(R3, NotEqual, 3, "ecn").Move(R3, 2).Label("ecn")
            .Load(BpfSize.Byte, R2, R10, OuterIp + 1).Compute(And, R2, 0xfc).Compute(Or, R2, R3).Store(BpfSize.Byte, R10, OuterIp + 1, R2)

            // The header checksum (RFC 1071).
            .Store(BpfSize.Half, R10, OuterIp + 10, 0).Move(R3, 0);
        for (int offset = 0; offset < IpLength; offset += 2)
        {
            code.Load(BpfSize.Half, R2, R10, OuterIp + offset).Add(R3, R2);
        }

        for (int fold = 0; fold < 2; fold++)
        {
            code.Move(R2, R3).Compute(ShiftRight, R2, 16).Compute(And, R3, 0xffff).Add(R3, R2);
        }

        return code.Compute(Xor, R3, 0xffff).Store(BpfSize.Half, R10, OuterIp + 10, R3);
    }
}
