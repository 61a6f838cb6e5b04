using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// For the uplink's ingress hook: decapsulates what a tunnel end with a lease sends to a local endpoint, and marks it with that endpoint's
/// port. Every other packet for a local endpoint is stamped with the reason why it takes the kernel's path.
/// </summary>
internal sealed class ReceiveProgram : FastPathProgram
{
    // BPF_F_ADJ_ROOM_NO_CSUM_RESET, BPF_F_RECOMPUTE_CSUM, BPF_CSUM_LEVEL_* and the size of struct bpf_xfrm_state, of linux/bpf.h.
    private const int KeepChecksumState = 32, RecomputeChecksum = 1;
    private const int QueryLevel = 0, IncrementLevel = 1, DecrementLevel = 2;
    private const int XfrmStateLength = 28;

    private const int MaxChecksumLevel = 3; // SKB_MAX_CSUM_LEVEL

    // In the table of senders. It does not exist for a sender that never had a lease.
    private readonly Struct<ulong> _lease;

    /// <param name="path">The host's fast path.</param>
    /// <param name="linkHeader">The length of the uplink's Ethernet header; 0 if it has none.</param>
    public ReceiveProgram(FastPath path, int linkHeader)
        : base(path.Maps)
    {
        // Most of the host's own traffic leaves here, before anything is copied.
        Field data = Let(Skb.Data);
        If(data + (linkHeader + IPv4Header.Length) <= Skb.DataEnd, () => Require(new IPv4Header(data + linkHeader).Protocol == Udp));

        ReadTunnelPacket(linkHeader, path.Options.Port);
        IPv4Header ip = Frame.OuterIp;
        Require(Skb.PktType == PacketHost && ip.Destination == BitConverter.ToUInt32(path.UplinkAddress.GetAddressBytes()));
        Struct<FastPathMaps.Endpoint> endpoint = FindEndpoint(Frame.Vxlan.RawVni, Frame.Inner.Destination);
        Require(endpoint.Exists && Frame.Inner.IsUnicast && !MayAnswerProbe);
        Field port = Let(endpoint[e => e.Port]), transit = Let(endpoint[e => e.Transit]);
        If(transit == 0, () => Stamp(FastPathMiss.Forwarding));
        _lease = Lookup(Maps.Senders, KeyOfAddress(Frame.Vxlan.RawVni, ip.Source));
        Require(MaySkipBridge && (Skb.GsoSize == 0 || IsInnerTcp), FastPathMiss.Protocol);
        RequireOnePacket(linkHeader);
        Require(Fold(ip.Sum) == 0xffff, FastPathMiss.Checksum);
        If(Frame.Udp.Checksum != 0, RequireVerifiedChecksum);

        // The kernel drops a congestion mark that the inner packet cannot carry (RFC 6040 §4.2).
        Field innerEcn = Let(Frame.InnerIPv4.Ecn);
        If(Frame.IsIPv6, () => Set(innerEcn, Frame.InnerIPv6.Ecn));
        Require(ip.Ecn != CongestionExperienced || innerEcn != NotEct, FastPathMiss.Protocol);

        If(!_lease.Exists || Now >= _lease[end => end], AskForLease);
        Decapsulate(linkHeader);
        If((ip.Ecn == CongestionExperienced && innerEcn != CongestionExperienced) || (ip.Ecn == Ect1 && innerEcn == Ect0), CopyEcn);
        Set(Skb.Mark, port);
        Count(Maps.Counters, FastPathMaps.Fast);
        Return(Call(BpfHelper.RedirectPeer, transit, 0));
    }

    private void Require(Condition condition, FastPathMiss otherwise) => If(!condition, () => Miss(otherwise));

    /// <summary>Also ends the sender's lease, so that its next packets queue behind this one and do not overtake it.</summary>
    private void Miss(FastPathMiss reason)
    {
        If(_lease.Exists, () => Set(_lease[end => end], 0));
        Stamp(reason);
    }

    private void Stamp(FastPathMiss reason)
    {
        Set(Skb.TcIndex, (int)reason);
        Return(Next);
    }

    /// <summary>
    /// A large buffer is either one tunnel packet whose TCP segments were merged, or many tunnel packets that were merged as UDP. The
    /// inner length covers the whole buffer only in the first case. The kernel splits the second (udp_unexpected_gso).
    /// </summary>
    private void RequireOnePacket(int linkHeader)
    {
        Field length = Let(Frame.OuterIp.TotalLength);
        Require(Skb.Len == length + linkHeader && length == Frame.Udp.DatagramLength + IPv4Header.Length, FastPathMiss.Length);
        If(Skb.GsoSize != 0, () =>
        {
            Field inner = Let(Frame.InnerIPv4.TotalLength);
            If(Frame.IsIPv6, () => Set(inner, Frame.InnerIPv6.PayloadLength + IPv6Header.Length));
            Require(length == inner + TunnelFrame.Overhead, FastPathMiss.Length);
        });
    }

    /// <summary>Accepts the UDP checksums that the kernel accepts without reading the payload (__skb_checksum_validate).</summary>
    private void RequireVerifiedChecksum()
    {
        // CHECKSUM_UNNECESSARY: the card or GRO has verified it. The query fails in every other state.
        Condition isVerified = Call(BpfHelper.CsumLevel, Context, QueryLevel) <= MaxChecksumLevel;
        If(!isVerified, () =>
        {
            // CHECKSUM_COMPLETE: the card has summed the IP packet, whose header adds up to zero. The call fails in every other state.
            Field sum = Let(Call(BpfHelper.CsumUpdate, Context, 0));
            Value pseudoHeader = Frame.OuterIp.Source + Frame.OuterIp.Destination + (Udp << 8) + Frame.Udp.DatagramLength.Raw;
            If(sum <= uint.MaxValue, () => Require(Fold(sum + pseudoHeader) == 0xffff, FastPathMiss.Checksum), otherwise: () =>
            {
                // CHECKSUM_PARTIAL never was on a wire. It differs from CHECKSUM_NONE in that its level cannot be raised.
                Do(Call(BpfHelper.CsumLevel, Context, IncrementLevel));
                If(isVerified, () =>
                {
                    Do(Call(BpfHelper.CsumLevel, Context, DecrementLevel));
                    Miss(FastPathMiss.Checksum);
                });
            });
        });
    }

    /// <summary>Stamps the packet with its source. <see cref="TunnelProgram"/> grants a lease if it gets through the firewall.</summary>
    private void AskForLease()
    {
        // A packet that the host's own IPsec has decrypted must not vouch for clear text from the same address.
        Value state = Allocate(XfrmStateLength);
        If(Call(BpfHelper.SkbGetXfrmState, Context, 0, state, XfrmStateLength, 0) == 0, () => Stamp(FastPathMiss.Protocol));
        Set(Skb.Priority, Frame.OuterIp.Source);
        Stamp(FastPathMiss.Lease);
    }

    private void Decapsulate(int linkHeader)
    {
        If(Frame.IsIPv4, () => Require(Shrink(TunnelFrame.Overhead) == 0, FastPathMiss.Protocol), otherwise: () =>
        {
            // Before Linux 6.3, only this helper changes the buffer's protocol. It also makes room for the longer header.
            int ipv6 = System.Buffers.Binary.BinaryPrimitives.ReverseEndianness((ushort)EthernetHeader.IPv6);
            Require(Call(BpfHelper.SkbChangeProto, Context, ipv6, 0) == 0, FastPathMiss.Protocol);
            DoOrDrop(Shrink(TunnelFrame.Overhead + IPv6Header.Length - IPv4Header.Length));
        });

        // A card that has verified checksums counts the outer one first, which is gone now.
        Do(Call(BpfHelper.CsumLevel, Context, DecrementLevel));
        if (linkHeader == 0)
        {
            DoOrDrop(Call(BpfHelper.SkbChangeHead, Context, EthernetHeader.Length, 0));
        }

        Write(0, Frame.Inner.Address, EthernetHeader.Length);

        static Value Shrink(int bytes) => Call(BpfHelper.SkbAdjustRoom, Context, -bytes, RoomBehindMac, FixedGso | KeepChecksumState);
    }

    /// <summary>Gives the decapsulated packet the outer ECN field, as INET_ECN_decapsulate of net/inet_ecn.h does.</summary>
    private void CopyEcn()
    {
        var firstWord = new Field(Frame.InnerIPv4.Address, 2);
        Field before = Let(firstWord);
        If(Frame.IsIPv6, () =>
        {
            Set(Frame.InnerIPv6.ClassAndLabel, (Frame.InnerIPv6.ClassAndLabel & 0xcf) | (Frame.OuterIp.Ecn << 4));
            Write(EthernetHeader.Length, firstWord.Address, 2, RecomputeChecksum);
        }, otherwise: () =>
        {
            Set(Frame.InnerIPv4.TypeOfService, (Frame.InnerIPv4.TypeOfService & 0xfc) | Frame.OuterIp.Ecn);
            Write(EthernetHeader.Length, firstWord.Address, 2);
            DoOrDrop(Call(BpfHelper.L3CsumReplace, Context, EthernetHeader.Length + IPv4Header.ChecksumOffset, before, firstWord, 2));
        });
    }
}
