using SwarmNet.Bpf;
using SwarmNet.Overlay.Programs;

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
        Value reverse = NewKey(ip.Destination, tcp.DestinationPort, ip.Source, tcp.SourcePort, !isReply);
        FlowTable.FlowLayout other = FindFlow(reverse);
        If(other.Exists, () =>
        {
            Value key = isReply
                ? NewKey(other.NewAddress, other.NewPort, ip.Destination, tcp.DestinationPort, isReply)
                : NewKey(ip.Source, tcp.SourcePort, other.NewAddress, other.NewPort, isReply);
            FlowTable.FlowLayout flow = FindFlow(key);

            // A request is seen at a port of the overlay, where only the host's own port may speak for the host.
            Condition isExpected = isReply
                ? flow.NewAddress == ip.Source && flow.NewPort == tcp.SourcePort && Skb.IngressIfindex == flow.InLink
                : flow.NewAddress == ip.Destination && flow.NewPort == tcp.DestinationPort && frame.SourceEnd == flow.SenderMacEnd;

            // A rule that changes the DSCP prevents a lease.
            If(flow.Exists && isExpected && flow.Dscp == ip.Dscp, () =>
            {
                Copy(flow.MacAddresses, frame.Address, 12);
                Set(flow.LargestPacket, SegmentSize(ip, tcp));
                Set(flow.Priority, Skb.Priority);
                if (isReply)
                {
                    Set(flow.OutLink, Skb.Ifindex);
                    Set(flow.Mark, Skb.Mark);
                }

                Set(flow.LeaseEnd, Now + (long)lease.TotalNanoseconds);

                // Connection tracking refuses a reset that is more than half of the sequence space ahead of what it last saw.
                If(((tcp.Sequence - flow.ReportedSequence) & uint.MaxValue) >= 1 << 29, () =>
                {
                    Set(flow.ReportedSequence, tcp.Sequence);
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

    protected Value NewKey(Value source, Value sourcePort, Value destination, Value destinationPort, bool isReply)
    {
        var key = new FlowTable.KeyLayout(Allocate(FlowTable.KeyLayout.Length));
        Set(key.Source, source);
        Set(key.Destination, destination);
        Set(key.SourcePort, sourcePort);
        Set(key.DestinationPort, destinationPort);
        Set(key.IsReply, isReply ? 1 : 0);
        return key.Address;
    }

    protected FlowTable.FlowLayout FindFlow(Value key) => new(Lookup(table.Flows, key));

    protected void RemoveFlow(Value key) => Do(Call(BpfHelper.MapDeleteElem, table.Flows, key));

    protected void Report(Value replyKey) => Do(Call(BpfHelper.RingbufOutput, table.Reports, replyKey, FlowTable.KeyLayout.Length, 0));
}
