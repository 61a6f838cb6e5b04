using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// What the programs share that work on a <see cref="FlowTable"/>. A packet without a lease is stamped and takes the kernel's path. If
/// it comes out of the host's firewall with the expected translation, its direction of the connection gets a lease.
/// </summary>
internal abstract class FlowProgram(FlowTable table) : PacketProgram
{
    /// <summary>In <c>tc_index</c>. It is larger than every <see cref="FastPathMiss"/>, and smaller than every IP frame.</summary>
    protected const int FlowStamp = 32;

    private const int HeadersLength = EthernetHeader.Length + IPv4Header.Length + TcpHeader.Length;

    /// <summary>Starts a lease for a stamped packet, if the host has translated it as the table says.</summary>
    protected void Learn(bool isReply, TimeSpan lease)
    {
        (EthernetHeader frame, IPv4Header ip, TcpHeader tcp) = ReadHeaders();
        Struct<FlowTable.Key> reverse = NewKey(ip.Destination, tcp.RawDestinationPort, ip.Source, tcp.RawSourcePort, !isReply);
        Struct<FlowTable.Flow> other = FindFlow(reverse);
        If(other.Exists, () =>
        {
            Struct<FlowTable.Key> key = isReply
                ? NewKey(other[f => f.NewAddress], other[f => f.NewPort], ip.Destination, tcp.RawDestinationPort, isReply)
                : NewKey(ip.Source, tcp.RawSourcePort, other[f => f.NewAddress], other[f => f.NewPort], isReply);
            Struct<FlowTable.Flow> flow = FindFlow(key);

            // A request is seen at a port of the overlay, where only the host's own port may speak for the host.
            Condition isExpected = isReply
                ? flow[f => f.NewAddress] == ip.Source && flow[f => f.NewPort] == tcp.RawSourcePort
                    && Skb.IngressIfindex == flow[f => f.InLink]
                : flow[f => f.NewAddress] == ip.Destination && flow[f => f.NewPort] == tcp.RawDestinationPort
                    && frame.SourceEnd == flow[f => f.SenderMacEnd];

            // A rule that changes the DSCP prevents a lease.
            If(flow.Exists && isExpected && flow[f => f.Dscp] == ip.Dscp, () =>
            {
                Copy(flow.Part(f => f.MacAddresses).Address, frame.Address, 12);
                Set(flow[f => f.LargestPacket], SegmentSize(ip, tcp));
                Set(flow[f => f.Priority], Skb.Priority);
                if (isReply)
                {
                    Set(flow[f => f.OutLink], Skb.Ifindex);
                    Set(flow[f => f.Mark], Skb.Mark);
                }

                Set(flow[f => f.LeaseEnd], Now + (long)lease.TotalNanoseconds);

                // Connection tracking refuses a reset that is more than half of the sequence space ahead of what it last saw.
                If(((tcp.Sequence - flow[f => f.ReportedSequence]) & uint.MaxValue) >= 1 << 29, () =>
                {
                    Set(flow[f => f.ReportedSequence], tcp.Sequence);
                    Report(isReply ? key : reverse);
                });
            });
        });
    }

    /// <summary>Reads a frame, and requires that it is an untagged, whole TCP segment over IPv4 without options.</summary>
    protected (EthernetHeader Frame, IPv4Header Ip, TcpHeader Tcp) ReadHeaders()
    {
        var frame = new EthernetHeader(Allocate(2 + HeadersLength) + 2);
        var ip = new IPv4Header(frame.Address + EthernetHeader.Length);
        Require(Skb.Protocol == EthernetHeader.IPv4 && Skb.VlanPresent == 0);
        Read(frame.Address, 0, HeadersLength);
        Require(ip.Protocol == Tcp && ip.HasNoOptions && !ip.IsFragment);
        return (frame, ip, new TcpHeader(ip.Address + IPv4Header.Length));
    }

    /// <summary>The length of the IP packet, or of its largest segment on the wire.</summary>
    protected Field SegmentSize(IPv4Header ip, TcpHeader tcp)
    {
        Field size = Let(ip.TotalLength);
        If(Skb.GsoSize != 0, () => Set(size, tcp.HeaderLength + Skb.GsoSize + IPv4Header.Length));
        return size;
    }

    protected Struct<FlowTable.Key> NewKey(Value source, Value sourcePort, Value destination, Value destinationPort, bool isReply)
    {
        Struct<FlowTable.Key> key = Allocate<FlowTable.Key>();
        Set(key[k => k.Source], source);
        Set(key[k => k.Destination], destination);
        Set(key[k => k.SourcePort], sourcePort);
        Set(key[k => k.DestinationPort], destinationPort);
        Set(key[k => k.IsReply], isReply ? 1 : 0);
        return key;
    }

    protected Struct<FlowTable.Flow> FindFlow(Struct<FlowTable.Key> key) => Lookup(table.Flows, key);

    protected void RemoveFlow(Struct<FlowTable.Key> key) => Remove(table.Flows, key);

    protected void Report(Struct<FlowTable.Key> replyKey) =>
        Do(Call(BpfHelper.RingbufOutput, table.Reports, replyKey.Address, replyKey.Length, 0));
}
