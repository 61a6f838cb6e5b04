using System.Runtime.InteropServices;
using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;
using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// Many network cards report the sum of a packet instead of verifying it (CHECKSUM_COMPLETE). No virtual link does, so the kernel's test
/// run imitates one. It also checks that a program leaves the sum correct.
/// </summary>
[Category("Kernel")]
public sealed class CompleteChecksumTests
{
    private const int Redirect = 7, Next = -1;

    [Test]
    public void The_cards_sum_decides_and_stays_correct([Values] bool isIPv6, [Values(0, 3)] int ecn)
    {
        using var lab = new FastPathLab(FastPathLab.LongLease, fastHosts: 1);
        var inner = new TestPacket(isIPv6, TestPacket.Tcp, 9, [1, 2, 3]) { TrafficClass = 2 };
        byte[] packet = TestPacket.Encapsulate(inner.Frame("c", "a"), host: 1, ecn, hasChecksum: true);
        FastPath path = lab.Hosts[0].FastPath!;
        path.Maps.Senders[new(FastPathMaps.OnWire(4097), BitConverter.ToUInt32(packet, 26), 0)] = ulong.MaxValue;
        using BpfProgram program = FastPath.Load(new ReceiveProgram(path, EthernetHeader.Length), "test");

        packet.AsSpan(0, 6).Clear(); // the address of the loopback link, on which the test run receives it
        Assert.That(Run(program, packet), Is.EqualTo(Redirect));
        packet[^1]++;
        Assert.That(Run(program, packet), Is.EqualTo(Next));
    }

    private static unsafe int Run(BpfProgram program, byte[] packet)
    {
        const int ProgTestRun = 10, ChecksumComplete = 4;
        fixed (byte* data = packet)
        {
            // prog_fd and retval, data_size_in, data_in, and flags of union bpf_attr.
            long* call = stackalloc long[] { program.Descriptor.Number, packet.Length, (long)data, 0, 0, 0, 0, 0, ChecksumComplete };
            int number = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 321 : 280;
            Errno errno = (int)LibC.syscall(number, ProgTestRun, call, 9 * sizeof(long)) < 0 ? LinuxException.LastErrno : Errno.None;
            if (errno == Errno.EINVAL)
            {
                Assert.Ignore("This kernel lacks BPF_F_TEST_SKB_CHECKSUM_COMPLETE (Linux 6.11).");
            }

            Assert.That(errno, Is.EqualTo(Errno.None));
            return (int)(call[0] >> 32);
        }
    }
}
