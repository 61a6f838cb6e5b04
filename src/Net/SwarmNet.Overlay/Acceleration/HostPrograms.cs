using System.Net;
using SwarmNet.Bpf;
using static SwarmNet.Bpf.BpfCondition;
using static SwarmNet.Bpf.BpfRegister;
using static SwarmNet.Bpf.BpfSize;
using static SwarmNet.Overlay.Acceleration.PacketCode;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>The fast path's programs in the host's namespace. Pure.</summary>
internal static class HostPrograms
{
    // BPF_F_ADJ_ROOM_NO_CSUM_RESET, BPF_CSUM_LEVEL_DEC and the size of struct bpf_xfrm_state, of linux/bpf.h.
    private const int KeepChecksumState = 32;
    private const int DecrementChecksumLevel = 2;
    private const int XfrmStateLength = 28;

    /// <summary>
    /// For the uplink's ingress hook: decapsulates what a tunnel end with a lease sends to a local endpoint, and marks it with that
    /// endpoint's port. Without a lease, it stamps the packet with its source;
    /// <see cref="NetworkPrograms.FromTunnel"/> grants one if the packet gets through the host's firewall.
    /// </summary>
    public static BpfAssembler Receive(FastPathMaps maps, IPAddress localVtep, ushort port) => Begin()
        .Read(0, Outer, Overhead + EthernetLength + IpLength)
        .ExpectTunnel(port)
        .Expect(Word, OuterIp + 16, BitConverter.ToInt32(localVtep.GetAddressBytes()))
        .Expect(BpfSize.Half, Inner + 12, EtherTypeIPv4)
        .Load(Word, R2, R6, SkBuff.pkt_type).JumpIf(R2, NotEqual, 0, Slow)

        // The kernel carries a congestion mark over to the inner header (RFC 6040 §4.2).
        .Load(BpfSize.Byte, R2, R10, OuterIp + 1).Compute(BpfOperation.And, R2, 3).JumpIf(R2, Equal, 3, Slow)
        .Load(Word, R2, R6, SkBuff.gso_size).JumpIfZero(R2, "single").Expect(BpfSize.Byte, InnerIp + 9, Tcp).Label("single")
        .KeyOfMac(Inner).Lookup(maps.Endpoints, Key).JumpIfZero(R0, Slow)
        .Load(Word, R7, R0, FastPathMaps.Endpoint.TransitOffset).JumpIfZero(R7, Slow)
        .Load(Word, R2, R0, FastPathMaps.Endpoint.PortOffset).Store(Word, R10, Scratch, R2)
        .Load(Word, R8, R10, OuterIp + 12).KeyOfAddress(R8).Lookup(maps.Senders, Key).JumpIfZero(R0, "stamp")
        .Move(R9, R0).JumpIfExpired(R9, "stamp")

        // A card that has verified checksums counts the outer one first, which is gone now.
        .Move(R1, R6).Move(R2, -Overhead).Move(R3, RoomBehindMac).Move(R4, FixedGso | KeepChecksumState).Call(BpfHelper.SkbAdjustRoom)
        .JumpIf(R0, NotEqual, 0, Slow)
        .Move(R1, R6).Move(R2, DecrementChecksumLevel).Call(BpfHelper.CsumLevel)
        .Write(Inner, EthernetLength)
        .Load(Word, R3, R10, Scratch).Set(SkBuff.mark, R3)
        .PassOn(R7)

        // A packet that the host's own IPsec has decrypted must not vouch for clear text from the same address.
        .Label("stamp")
        .Move(R1, R6).Move(R2, 0).StackAddress(R3, Route).Move(R4, XfrmStateLength).Move(R5, 0).Call(BpfHelper.SkbGetXfrmState)
        .JumpIfZero(R0, Slow)
        .Set(SkBuff.tc_index, SenderStamp).Set(SkBuff.priority, R8)
        .End();

    /// <summary>
    /// For the uplink's egress hook: remembers the headers that the kernel has given a frame stamped by
    /// <see cref="NetworkPrograms.FromEndpoint"/>. No socket can set the stamp, and forwarded packets do not count, so nobody can teach it
    /// by sending VXLAN packets of their own.
    /// </summary>
    public static BpfAssembler Learn(FastPathMaps maps, ushort port, TimeSpan lease)
    {
        BpfAssembler code = Begin()
            .Load(Word, R8, R6, SkBuff.tc_index).JumpIf(R8, LessOrEqual, SenderStamp, Slow)
            .Load(Word, R2, R6, SkBuff.ingress_ifindex).JumpIf(R2, NotEqual, 0, Slow)
            .Read(0, Outer, Overhead + EthernetLength)
            .ExpectTunnel(port)
            .Set(SkBuff.tc_index, 0)

            // The short last segment of a packet whose other segments were fragmented does not show that they fit.
            .Load(Word, R2, R6, SkBuff.gso_size).JumpIf(R2, NotEqual, 0, "whole")
            .Load(Word, R2, R6, SkBuff.len).Add(R2, -Overhead).JumpIf(R2, NotEqual, R8, Slow)
            .Label("whole")
            .KeyOfMac(Inner)
            .Store(BpfSize.Half, R10, Route + FastPathMaps.Route.SizeOffset, R8)
            .Load(Word, R2, R6, SkBuff.ifindex).Store(Word, R10, Route + FastPathMaps.Route.LinkOffset, R2)
            .NewLease(lease).Store(DoubleWord, R10, Route, R0)
            .Lookup(maps.Routes, Key).JumpIf(R0, NotEqual, 0, "renew")
            .Update(maps.Routes, Key, Route).Jump(Slow)
            .Label("renew");

        // In place, and the lease last: the memory of a replaced entry may become another one while a program still reads it.
        for (int offset = FastPathMaps.Route.Length - 8; offset >= 0; offset -= 8)
        {
            code.Load(DoubleWord, R2, R10, Route + offset).Store(DoubleWord, R0, offset, R2);
        }

        return code.End();
    }

    /// <summary>For the host's end of a transit link: sends an encapsulated packet by the link that its mark names.</summary>
    public static BpfAssembler Send() => new BpfAssembler().Move(R6, R1)
        .Load(Word, R1, R6, SkBuff.mark).Set(SkBuff.mark, 0).Move(R2, 0).Call(BpfHelper.Redirect).Return(R0);
}
