using System.Net;

namespace SwarmNet.Bpf.Programs;

[Category("Kernel")]
public sealed class ParserTests
{
    private const int Unreadable = 77;

    private static readonly IPNetwork s_from = IPNetwork.Parse("10.128.0.0/9"), s_to = IPNetwork.Parse("2001:db8:8000::/33");

    [TestCase(BpfProgramType.SchedCls)]
    [TestCase(BpfProgramType.Xdp)]
    public void Generated_frames_are_parsed_as_they_were_built(BpfProgramType type)
    {
        var random = new Random(TestSeed.Next());
        using var map = BpfMap.Create<int, Seen>(BpfMapType.Array, 1);
        using var program = BpfProgram.Load(type, type == BpfProgramType.Xdp ? new AtXdp(map).Code : new AtTc(map).Code);
        for (int round = 0; round < 3000; round++)
        {
            (byte[] frame, Seen? expected) = NewFrame(random);
            Assert.That(program.Run(frame, out _) == Unreadable ? (Seen?)null : map[0], Is.EqualTo(expected), Convert.ToHexString(frame));
        }

        Assert.That(program.Run([.. new byte[12], 8, 6, .. new byte[28]], out _), Is.Zero, "ARP");
        Assert.That(map[0], Is.Default);
        Assert.That(program.Run([.. new byte[12], 8, 0, 0x44, .. new byte[45]], out _), Is.EqualTo(Unreadable), "a header of 16 bytes");
    }

    [Test]
    public void An_XDP_program_rewrites_a_port_and_is_refused_as_another_type()
    {
        byte[] frame = [.. new byte[12], 8, 0, 0x46, 0, 0, 32, 0, 0, 0, 0, 64, 17, .. new byte[14], 1, 2, 0, 53, 0, 8, 0, 0];
        using var program = BpfProgram.Load(BpfProgramType.Xdp, new Rewriter().Code);
        Assert.That(program.Run(frame, out byte[] result), Is.EqualTo(3));
        Assert.That(result, Is.EqualTo((byte[])[.. frame[..40], 1, 2, .. frame[42..]]));
        Assert.That(program.Run(result, out _), Is.EqualTo(2));
        Assert.That(
            () => BpfProgram.Load(BpfProgramType.SchedCls, new Rewriter().Code),
            Throws.TypeOf<BpfException>().With.Message.Contains("load it as Xdp"));
    }

    [TestCase("10.0.0.0/8")]
    [TestCase("0.0.0.0/0")]
    [TestCase("2001:db8::/32")]
    public void A_key_gives_its_prefix_back(string prefix) => Assert.That($"{new AddressKey(IPNetwork.Parse(prefix))}", Is.EqualTo(prefix));

    /// <summary>A frame, and what a program must see of it; null if it is unreadable.</summary>
    private static (byte[] Frame, Seen? Expected) NewFrame(Random random)
    {
        (bool isIPv6, bool isLater, int tags) = (random.Next(2) == 0, random.Next(5) == 0, random.Next(4));
        byte protocol = random.GetItems<byte>([6, 17, 132, 50], 1)[0];
        byte[] transport = Bytes(protocol == 6 ? 20 : 8), source = NewAddress(), destination = NewAddress();
        bool hasPorts = !isLater && protocol != 50;

        // A packet ends early either with its frame, or by its own length.
        (int cut, int undeclared) = (random.Next(8) == 0 ? 1 : 0, random.Next(8) == 0 ? 1 : 0);
        int declared = transport.Length - undeclared, extensions = isIPv6 ? random.Next(isLater ? 1 : 0, 8) : 0;
        byte[] headers =
        [
            .. new byte[12], .. Enumerable.Range(0, tags).SelectMany(tag => Number(tag == tags - 1 ? 0x8100 : 0x88a8, 0xe005 + tag)),
            .. isIPv6 ? IPv6() : IPv4(),
        ];
        var seen = new Seen(
            new(new IPAddress(source)), new(new IPAddress(destination)), tags > 0 ? 5 : 0, protocol, isLater ? 0 : headers.Length,
            hasPorts ? IPAddress.NetworkToHostOrder(BitConverter.ToInt32(transport)) : 0, hasPorts && protocol == 6 ? transport[13] : 0,
            s_from.Contains(new IPAddress(source)) || s_to.Contains(new IPAddress(destination)) ? 1 : 0);
        return ([.. headers, .. transport[..^cut]], tags > 2 || extensions > 6 || (hasPorts && cut + undeclared > 0) ? null : seen);

        byte[] IPv4()
        {
            int words = random.Next(5, 16), fragment = (random.Next(2) << 13) | (isLater ? random.Next(1, 0x2000) : 0);
            return
            [
                .. Number(0x0800, 0x4000 | (words << 8), (4 * words) + declared, 0, fragment, protocol, 0),
                .. source, .. destination, .. Bytes(4 * (words - 5)),
            ];
        }

        byte[] IPv6()
        {
            (byte next, byte[] chain) = (protocol, []);
            for (int i = 0; i < extensions; i++)
            {
                bool hasOffset = isLater && i == 0;
                (byte kind, byte units) = (hasOffset ? (byte)44 : random.GetItems<byte>([0, 43, 44, 60], 1)[0], (byte)random.Next(4));
                chain = [next, units, .. kind == 44 ? Number(hasOffset ? 9 : 1, 0, 0) : Bytes(6 + (8 * units)), .. chain];
                next = kind;
            }

            return [.. Number(0x86dd, 0x6000, 0, chain.Length + declared, next << 8), .. source, .. destination, .. chain];
        }

        byte[] NewAddress() => isIPv6 ? [0x20, 1, 0xd, 0xb8, .. Bytes(12)] : [10, .. Bytes(3)];

        byte[] Bytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)random.Next(256))];

        static byte[] Number(params int[] words) => [.. words.SelectMany(word => new[] { (byte)(word >> 8), (byte)word })];
    }

    private static List<(Field Field, Value Value)> Assignments(Struct<Seen> seen, ParsedPacket packet) =>
    [
        (seen[s => s.Vlan], packet.VlanId), (seen[s => s.Protocol], packet.Protocol), (seen[s => s.Offset], packet.TransportOffset),
        (seen[s => s.Ports], (packet.SourcePort << 16) | packet.DestinationPort), (seen[s => s.Flags], packet.TcpFlags),
        (seen[s => s.Matches], 0),
    ];

    private readonly record struct Seen(
        AddressKey Source, AddressKey Destination, int Vlan, int Protocol, int Offset, int Ports, int Flags, int Matches);

    private sealed class AtTc : PacketProgram
    {
        public AtTc(BpfMap<int, Seen> map)
        {
            ParsedPacket packet = ParseHeaders(Unreadable);
            Struct<Seen> seen = Lookup(map, new Struct<int>(Let(0).Address));
            Require(seen.Exists);
            Copy(seen.Part(s => s.Source), packet.Source);
            Copy(seen.Part(s => s.Destination), packet.Destination);
            Assignments(seen, packet).ForEach(one => Set(one.Field, one.Value));
            If(packet.IsFrom(s_from) || packet.IsTo(s_to), () => Set(seen[s => s.Matches], 1));
            Return(0);
        }
    }

    private sealed class AtXdp : XdpProgram
    {
        public AtXdp(BpfMap<int, Seen> map)
        {
            ParsedPacket packet = ParseHeaders(Unreadable);
            Struct<Seen> seen = Lookup(map, new Struct<int>(Let(0).Address));
            Require(seen.Exists);
            Copy(seen.Part(s => s.Source), packet.Source);
            Copy(seen.Part(s => s.Destination), packet.Destination);
            Assignments(seen, packet).ForEach(one => Set(one.Field, one.Value));
            If(packet.IsFrom(s_from) || packet.IsTo(s_to), () => Set(seen[s => s.Matches], 1));
            Return(0);
        }
    }

    private sealed class Rewriter : XdpProgram
    {
        public Rewriter()
        {
            ParsedPacket packet = ParseHeaders(Drop);
            Require(packet.IsUdp && packet.DestinationPort == 53);
            Value port = Let(0).Address;
            Read(port, packet.TransportOffset, 2);
            Write(packet.TransportOffset + 2, port, 2);
            Return(Transmit);
        }
    }
}
