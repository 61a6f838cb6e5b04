using File = System.Runtime.CompilerServices.CallerFilePathAttribute;
using Line = System.Runtime.CompilerServices.CallerLineNumberAttribute;

namespace SwarmNet.Bpf.Programs;

/// <summary>What <see cref="PacketProgram"/> and <see cref="XdpProgram"/> share: the parser of Ethernet frames.</summary>
public abstract class FrameProgram : ProgramWriter
{
    private protected FrameProgram()
    {
    }

    private protected virtual BpfHelper LoadBytes => BpfHelper.SkbLoadBytes;

    /// <summary>
    /// Parses up to two VLAN tags in the frame, IPv4 with options or IPv6 with up to six extension headers, and the ports of TCP, UDP and
    /// SCTP. It takes 104 bytes of the stack, and verifies no checksum.
    /// </summary>
    /// <param name="unreadable">
    /// The verdict for a packet whose headers are cut short, wrong, or more than those. A filter should drop it: it may hide any port.
    /// </param>
    /// <param name="file">Given by the compiler.</param>
    /// <param name="line">Given by the compiler.</param>
    protected ParsedPacket ParseHeaders(int unreadable, [File] string file = "", [Line] int line = 0) =>
        new Parser(this).Parse(unreadable, file, line);

    private sealed class Parser(FrameProgram program)
    {
        private const int MaxTags = 2, MaxExtensions = 6;

        // IEEE 802.1Q and 802.1ad
        private const int CustomerTag = 0x8100, ServiceTag = 0x88a8, TagLength = 4, VlanMask = 0xfff;

        // RFC 8200 §4
        private const int HopByHop = 0, Routing = 43, Fragment = 44, DestinationOptions = 60, ExtensionUnit = 8;

        private readonly Struct<ParsedPacket.Fields> _found = program.Allocate<ParsedPacket.Fields>();
        private readonly Value _header = program.Allocate(IPv6Header.Length);
        private readonly Label _unreadable = program.NewLabel(), _done = program.NewLabel();

        private ParsedPacket Packet => new(_found);

        private Field Network => _found[f => f.NetworkOffset];

        private Field Transport => _found[f => f.TransportOffset];

        private Field Protocol => _found[f => f.Protocol];

        private Field DeclaredEnd => _found[f => f.DeclaredEnd];

        public ParsedPacket Parse(int unreadable, string file, int line)
        {
            program.Clear(_found, file, line);

            // Without CAP_PERFMON, the verifier does not count what a helper writes as initialized.
            for (int at = 0; at < IPv6Header.Length; at += sizeof(ulong))
            {
                program.Set(new Field(_header + at, sizeof(ulong)), 0);
            }

            ParseEthernet();
            program.Goto(_done, when: !Packet.IsIP);
            program.Set(Packet.Source[a => a.Bits], AddressKey.AllBits);
            program.Set(Packet.Destination[a => a.Bits], AddressKey.AllBits);
            program.If(Packet.IsIPv4, ParseIPv4, otherwise: ParseIPv6);
            program.If(Packet.HasPorts, ParsePorts);
            program.Goto(_done);
            program.Mark(_unreadable);
            program.Return(unreadable, file, line);
            program.Mark(_done);
            return Packet;
        }

        private void ParseEthernet()
        {
            (Field type, Field vlan) = (_found[f => f.EtherType], _found[f => f.VlanId]);
            if (program is PacketProgram)
            {
                // The kernel takes the outer tag out of the frame before tc sees it.
                var skb = new SkBuff(Context);
                program.If(skb.VlanPresent != 0, () => program.Set(vlan, skb.VlanTci & VlanMask));
            }

            Load(0, EthernetHeader.Length);
            program.Set(type, new EthernetHeader(_header).Type);
            program.Set(Network, EthernetHeader.Length);
            While(type == CustomerTag || type == ServiceTag, MaxTags, () =>
            {
                Load(Network, TagLength);
                program.If(vlan == 0, () => program.Set(vlan, Number16(0) & VlanMask));
                program.Set(type, Number16(2));
                program.Set(Network, Network + TagLength);
            });
        }

        private void ParseIPv4()
        {
            var ip = new IPv4Header(_header);
            Value length = (Number8(0) & 0xf) << 2;
            Load(Network, IPv4Header.Length);
            program.Goto(_unreadable, when: (Number8(0) >> 4) != 4 || length < IPv4Header.Length);
            SetMapped(Packet.Source, ip.Source);
            SetMapped(Packet.Destination, ip.Destination);
            program.Set(Protocol, ip.Protocol);
            program.Goto(_done, when: ip.FragmentOffset != 0);
            program.Set(Transport, Network + length);

            // The length is 0 in a buffer of more than 64 KiB.
            program.If(ip.TotalLength != 0, () => program.Set(DeclaredEnd, Network + ip.TotalLength));
        }

        private void ParseIPv6()
        {
            const int SourceOffset = 8, AddressLength = 16;
            var ip = new IPv6Header(_header);
            Load(Network, IPv6Header.Length);
            program.Goto(_unreadable, when: (Number8(0) >> 4) != 6);
            program.Copy(Packet.Source[a => a.Word0].Address, _header + SourceOffset, AddressLength);
            program.Copy(Packet.Destination[a => a.Word0].Address, _header + SourceOffset + AddressLength, AddressLength);
            program.Set(Protocol, ip.NextHeader);
            program.Set(Transport, Network + IPv6Header.Length);
            program.If(ip.PayloadLength != 0, () => program.Set(DeclaredEnd, Transport + ip.PayloadLength));
            Condition isExtension = Protocol == HopByHop || Protocol == Routing || Protocol == Fragment || Protocol == DestinationOptions;
            While(isExtension, MaxExtensions, SkipExtension);
        }

        private void SkipExtension()
        {
            LoadPayload(ExtensionUnit);
            program.If(Protocol == Fragment && (Number16(2) >> 3) != 0, () =>
            {
                program.Set(Protocol, Number8(0));
                program.Set(Transport, 0);
                program.Goto(_done);
            });

            // The second byte counts the further units, except in a fragment header, where it is reserved.
            program.If(Protocol != Fragment, () => program.Set(Transport, Transport + (Number8(1) * ExtensionUnit)));
            program.Set(Transport, Transport + ExtensionUnit);
            program.Set(Protocol, Number8(0));
        }

        private void ParsePorts()
        {
            program.If(Packet.IsTcp, () =>
            {
                LoadPayload(TcpHeader.Length);
                program.Set(_found[f => f.TcpFlags], new TcpHeader(_header).Flags);
            }, otherwise: () => LoadPayload(UdpHeader.Length));
            program.Set(_found[f => f.SourcePort], Number16(0));
            program.Set(_found[f => f.DestinationPort], Number16(2));
        }

        /// <summary>An unrolled loop. A packet that needs more rounds is unreadable.</summary>
        private void While(Condition condition, int rounds, Action body)
        {
            Label end = program.NewLabel();
            for (int round = 0; round < rounds; round++)
            {
                program.Goto(end, when: !condition);
                body();
            }

            program.Goto(_unreadable, when: condition);
            program.Mark(end);
        }

        private void SetMapped(Struct<AddressKey> key, Value address)
        {
            program.Set(key[a => a.Word2].BigEndian, 0xffff);
            program.Set(key[a => a.Word3], address);
        }

        /// <summary>Bytes behind the packet's own end are the frame's padding, which must not pass for a header.</summary>
        private void LoadPayload(int length)
        {
            program.Goto(_unreadable, when: DeclaredEnd != 0 && Transport + length > DeclaredEnd);
            Load(Transport, length);
        }

        private void Load(Value offset, int length) =>
            program.Goto(_unreadable, when: Call(program.LoadBytes, Context, offset, _header, length) != 0);

        private Field Number8(int offset) => new(_header + offset, 1);

        private Field Number16(int offset) => new(_header + offset, 2, isBigEndian: true);
    }
}
