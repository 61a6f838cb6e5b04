using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// Repeats what the entry host does to a connection to a published port. It runs on the ingress hook of the client's link for requests,
/// and on that of the host's interface on the ingress overlay for replies.
/// </summary>
internal sealed class TranslateProgram : FlowProgram
{
    private const int MinFrameBytes = 60; // ETH_ZLEN: shorter frames are padded
    private const int PseudoHeader = 16; // BPF_F_PSEUDO_HDR
    private const int XfrmStateLength = 28;

    // One reply in so many of the connections that are not in the table is reported.
    private const int OneIn = 64;

    public TranslateProgram(FastPath path, bool isReply)
        : base(path.Maps.Flows)
    {
        // Tunnel packets leave here, before anything is copied.
        Field data = Let(Skb.Data);
        If(data + (EthernetHeader.Length + IPv4Header.Length) <= Skb.DataEnd,
            () => Require(new IPv4Header(data + EthernetHeader.Length).Protocol == Tcp));

        (EthernetHeader frame, IPv4Header ip, TcpHeader tcp) = ReadHeaders();
        Struct<FlowTable.Key> key = NewKey(ip.Source, tcp.RawSourcePort, ip.Destination, tcp.RawDestinationPort, isReply);
        Struct<FlowTable.Flow> flow = FindFlow(key);
        Condition opensOrCloses = (tcp.Flags & (TcpHeader.Syn | TcpHeader.Fin | TcpHeader.Rst)) != 0;
        If(!flow.Exists, () =>
        {
            if (isReply)
            {
                If(!opensOrCloses && (Call(BpfHelper.GetPrandomU32) & (OneIn - 1)) == 0, () => Report(key));
            }

            Return(Next);
        });

        Require(Skb.Ifindex == flow[f => f.InLink] && Skb.PktType == PacketHost);
        If(opensOrCloses, () =>
        {
            // Connection tracking sees the end of a connection, and decides anew for the next one with these ports.
            RemoveFlow(isReply
                ? NewKey(ip.Destination, tcp.RawDestinationPort, flow[f => f.NewAddress], flow[f => f.NewPort], isReply: false)
                : NewKey(flow[f => f.NewAddress], flow[f => f.NewPort], ip.Source, tcp.RawSourcePort, isReply: true));
            RemoveFlow(key);
            Return(Next);
        });

        Value length = ip.TotalLength + EthernetHeader.Length;
        Require(ip.TimeToLive > 1 && Fold(ip.Sum) == 0xffff);
        Field size = SegmentSize(ip, tcp);
        Condition isWhole = Skb.Len == length || (Skb.Len > length && Skb.Len <= MinFrameBytes);
        If(!isWhole || Now >= flow[f => f.LeaseEnd] || size > flow[f => f.LargestPacket] || ip.Dscp != flow[f => f.Dscp], () =>
        {
            // The packets that follow must queue behind this one. The time of the last packet stays known.
            Set(flow[f => f.LeaseEnd], Now);
            Set(flow[f => f.Dscp], ip.Dscp);

            // A packet that the host's own IPsec has decrypted must not vouch for clear text.
            Value state = Allocate(XfrmStateLength);
            Require(isWhole && Call(BpfHelper.SkbGetXfrmState, Context, 0, state, XfrmStateLength, 0) != 0);
            Set(Skb.TcIndex, FlowStamp);
            Return(Next);
        });

        Field link = Let(flow[f => f.OutLink]);
        Translate(flow, frame, ip, isReply ? (ip.Source, tcp.RawSourcePort) : (ip.Destination, tcp.RawDestinationPort));
        Return(Call(isReply || !path.Features.DeliversToPeer ? BpfHelper.Redirect : BpfHelper.RedirectPeer, link, 0));
    }

    private void Translate(Struct<FlowTable.Flow> flow, EthernetHeader frame, IPv4Header ip, (Field Address, Field Port) end)
    {
        const int Transport = EthernetHeader.Length + IPv4Header.Length, Checksum = Transport + TcpHeader.ChecksumOffset;
        Field oldAddress = Let(end.Address), oldPort = Let(end.Port);
        Copy(frame.Address, flow.Part(f => f.MacAddresses).Address, 12);
        Set(end.Address, flow[f => f.NewAddress]);
        Set(end.Port, flow[f => f.NewPort]);
        Set(ip.TimeToLive, ip.TimeToLive - 1);
        Set(ip.Checksum, 0);
        Set(ip.Checksum, Fold(ip.Sum) ^ 0xffff);
        Set(Skb.Mark, flow[f => f.Mark]);
        Set(Skb.Priority, flow[f => f.Priority]);
        Set(Skb.TcIndex, 0);

        // Up to the end of the ports.
        Write(0, frame.Address, Transport + 4);
        DoOrDrop(Call(BpfHelper.L4CsumReplace, Context, Checksum, oldAddress, end.Address, PseudoHeader | 4));
        DoOrDrop(Call(BpfHelper.L4CsumReplace, Context, Checksum, oldPort, end.Port, 2));
    }
}
