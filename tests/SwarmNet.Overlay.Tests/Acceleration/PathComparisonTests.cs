using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;
using Tmds.Linux;
using static SwarmNet.Overlay.Acceleration.FastPathLab;
using static SwarmNet.Overlay.Acceleration.TestPacket;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// Sends the same generated traffic over the kernel's path and over the fast path, and compares what is on the wire and what arrives.
/// </summary>
[Category("Kernel")]
public sealed class PathComparisonTests
{
    private const int Mtu = 1450;
    private const int Batches = 60;

    private enum Fault
    {
        None,
        UdpChecksum,
        IpChecksum,
        UdpLength,
        Truncated,
        Padded,
        VxlanFlags,
        GroupSource,
    }

    [TestCase("tx on", "tx on", false)]
    [TestCase("tx on", "tx on", true)]
    [TestCase("tx off", "tx off", false)]
    [TestCase("tx off rx off gro on", "tx off", false)]
    [TestCase("tx off gro on", "tx off", true)]
    [TestCase("tx off", "gro on rx-udp-gro-forwarding on", false)]
    public void Both_paths_carry_the_same_packets(string hostOffloads, string switchOffloads, bool isOldKernel)
    {
        int seed = TestSeed.Next();
        using var lab = new FastPathLab(LongLease, fastHosts: 0);
        Array.ForEach(lab.Hosts, host => lab.Net.Exec(host.Name, $"ethtool -K eth0 {hostOffloads}"));
        lab.Net.Script("underlay", $"for port in host1 host2 outside; do ethtool -K p-$port {switchOffloads}; done");

        // The first packets would wait for ARP, and the switch would flood them.
        Assert.That(Arrives(lab.Udp("a"), lab.Udp("c"), expected: true) && Arrives(lab.Udp("c"), lab.Udp("a"), expected: true), Is.True);
        Socket outside = lab.Udp("outside", "10.99.0.50");
        Array.ForEach(lab.Hosts, host => Assert.That(Arrives(outside, lab.Udp(host.Name, host.Ip), expected: true), Is.True));

        // A switch that merges UDP reorders segments by itself.
        bool reorders = switchOffloads.Contains("udp", StringComparison.Ordinal);
        List<string> expected = Run(lab, seed, reorders);
        Assert.That(expected, Has.Count.GreaterThan(3 * Batches).And.None.Contains("DAMAGED"));
        foreach (TestHost host in lab.Hosts)
        {
            host.UseFastPath(LongLease, isOldKernel ? OldKernel : null);
            List<string> actual = Run(lab, seed, reorders);
            IEnumerable<string> differences = expected.Except(actual).Select(static line => $"- {line}")
                .Concat(actual.Except(expected).Select(static line => $"+ {line}"));
            Assert.That(actual.SequenceEqual(expected), $"With the fast path up to {host.Name}:\n{string.Join('\n', differences)}");
            FastPathCounts counts = host.Demo.FastPathCounts!.Value;
            Assert.That(counts, Has.Property("Sent").GreaterThan(5).And.Property("Received").GreaterThan(5));
        }
    }

    /// <summary>On one processor, whose queues keep their order.</summary>
    private static unsafe List<string> Run(FastPathLab lab, int seed, bool reorders) => Task.Factory.StartNew(
        () =>
        {
            cpu_set_t processors = default;
            LibC.CPU_SET(LibC.sched_getcpu(), &processors);
            Assert.That(LibC.sched_setaffinity(0, sizeof(cpu_set_t), &processors), Is.Zero);
            var random = new Random(seed);
            return Enumerable.Range(0, Batches).SelectMany(batch => RunBatch(lab, random, batch, reorders)).ToList();
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default).GetAwaiter().GetResult();

    private static List<string> RunBatch(FastPathLab lab, Random random, int batch, bool reorders)
    {
        (string from, string to) = (batch % 5) switch { 0 or 3 => ("a", "c"), 1 or 4 => ("c", "a"), _ => ("a", "b") };
        bool isFromOutside = batch % 5 >= 3;
        int target = to == "c" ? 2 : 1;
        PacketSocket sender = lab.PacketSocket(isFromOutside ? "outside" : from, capturesOutgoing: null);
        PacketSocket task = lab.PacketSocket(to, capturesOutgoing: false);
        PacketSocket? wire = batch % 5 < 2 ? lab.PacketSocket($"host{3 - target}", capturesOutgoing: true) : null;
        for (int count = random.Next(1, 9), i = 0; i < count; i++)
        {
            TestPacket packet = NewPacket(random, (ushort)(1000 + (16 * batch) + i), mayOffload: !isFromOutside);
            if (!isFromOutside)
            {
                sender.Send(packet.Frame(from, to), packet.Offload);
                continue;
            }

            // The packet before may have ended the lease.
            sender.Send(Encapsulate(new TestPacket(IsIPv6: false, Udp, Port: 9, []).Frame(from, to), target));
            if (random.Next(4) == 0)
            {
                SendMerged(lab, random, packet, from, to, target);
            }
            else
            {
                sender.Send(NewTunnelPacket(random, packet.Frame(from, to), target));
            }
        }

        // A frame that is not IP takes the kernel's path, so it overtakes nothing but what GRO still holds. A second one follows that.
        List<byte[]> arrived = [], sent = [];
        foreach (byte round in (byte[])[1, 2])
        {
            byte[] last = [.. Ethernet(from, to, "88b5"), (byte)batch, round, .. new byte[44]];
            sender.Send(isFromOutside ? Encapsulate(last, target) : last);
            arrived.AddRange(task.ReceiveUntil(frame => frame.AsSpan().EndsWith(last)));
            sent.AddRange(wire?.ReceiveUntil(frame => frame.AsSpan().EndsWith(last)) ?? []);
        }

        // GRO may reorder flows. Segments of one flow that were reordered would not make one line.
        return
        [
            .. Describe(sent, areEncapsulated: true).Select(line => $"batch {batch} on the wire: {line}"),
            .. Describe(arrived, areEncapsulated: false, sorts: reorders).Order(StringComparer.Ordinal)
                .Select(line => $"batch {batch} in {to}: {line}"),
        ];
    }

    private static TestPacket NewPacket(Random random, ushort port, bool mayOffload)
    {
        var packet = new TestPacket(random.Next(2) == 0, random.GetItems<byte>([Tcp, Tcp, Tcp, Udp, Udp, Experimental], 1)[0], port, [])
        {
            TrafficClass = (byte)random.Next(256),
            HopLimit = (byte)random.Next(1, 256),
            MayFragment = random.Next(3) == 0,
            OptionBytes = 4 * random.Next(11),
            TcpFlags = random.GetItems<byte>([0x10, 0x10, 0x18, 0x11, 0x50, 0x02, 0x12, 0x04], 1)[0],
        };
        int room = Mtu - packet.HeaderBytes;
        packet = packet with { OffloadsChecksum = mayOffload && packet.Protocol != Experimental && random.Next(3) > 0 };
        int length = random.Next(3) switch { 0 => random.Next(2), 1 => room - random.Next(2), _ => random.Next(room) };
        if (packet is { OffloadsChecksum: true, Protocol: Tcp } && (packet.TcpFlags & 0x06) == 0 && random.Next(2) == 0)
        {
            packet = packet with { SegmentBytes = random.Next(2) == 0 ? room : random.Next(500, room) };
            length = random.Next(packet.SegmentBytes + 1, 30_000);
        }

        byte[] payload = new byte[length];
        random.NextBytes(payload);
        return packet with { Payload = payload };
    }

    /// <summary>What another implementation or a damaged wire may send.</summary>
    private static byte[] NewTunnelPacket(Random random, byte[] frame, int target)
    {
        Fault fault = random.Next(2) == 0 ? Fault.None : random.GetItems(Enum.GetValues<Fault>(), 1)[0];
        frame[6] |= (byte)(fault == Fault.GroupSource ? 1 : 0);
        bool hasChecksum = fault == Fault.UdpChecksum || (fault == Fault.None && random.Next(2) == 0);
        byte[] packet = Encapsulate(frame, target, ecn: random.Next(4), hasChecksum);
        packet[41] ^= (byte)(fault == Fault.UdpChecksum ? 1 : 0);
        packet[25] ^= (byte)(fault == Fault.IpChecksum ? 1 : 0);
        packet[38] += (byte)(fault == Fault.UdpLength ? 1 : 0);
        packet[42] ^= (byte)(fault == Fault.VxlanFlags ? 8 : 0);
        return fault switch { Fault.Truncated => packet[..^1], Fault.Padded when packet.Length < Mtu => [.. packet, 0, 0], _ => packet };
    }

    /// <summary>Several tunnel packets in one buffer, as a machine that merges UDP forwards them.</summary>
    private static void SendMerged(FastPathLab lab, Random random, TestPacket first, string from, string to, int target)
    {
        byte[][] datagrams =
        [
            .. Enumerable.Range(1, random.Next(2, 9))
                .Select(i => Encapsulate((first with { Port = (ushort)(first.Port + (2000 * i)) }).Frame(from, to), target)[42..]),
        ];
        using Socket socket = TestNet.OpenSocket(lab.Net["outside"], SocketType.Dgram);
        socket.SetRawSocketOption(17, 103, BitConverter.GetBytes(datagrams[0].Length)); // SOL_UDP, UDP_SEGMENT
        socket.SendTo([.. datagrams.SelectMany(static datagram => datagram)], IPEndPoint.Parse($"10.99.0.{target}:4789"));
    }
}
