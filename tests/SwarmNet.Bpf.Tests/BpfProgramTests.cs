using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Linux;
using static SwarmNet.Bpf.BpfRegister;
using static Tmds.Linux.LibC;

namespace SwarmNet.Bpf;

[Category("Kernel")]
public sealed class BpfProgramTests
{
    private static readonly byte[] _frame = new byte[64];

    [TestCase(BpfOperation.Add, 103)]
    [TestCase(BpfOperation.Subtract, 97)]
    [TestCase(BpfOperation.Multiply, 300)]
    [TestCase(BpfOperation.Divide, 33)]
    [TestCase(BpfOperation.Modulo, 1)]
    [TestCase(BpfOperation.Or, 103)]
    [TestCase(BpfOperation.And, 0)]
    [TestCase(BpfOperation.Xor, 103)]
    [TestCase(BpfOperation.ShiftLeft, 800)]
    [TestCase(BpfOperation.ShiftRight, 12)]
    [TestCase(BpfOperation.ShiftRightSigned, 12)]
    public void The_kernel_computes_what_the_name_says(BpfOperation operation, int result)
    {
        Assert.That(Run(new BpfAssembler().Move(R0, 100).Compute(operation, R0, 3).Return(R0)), Is.EqualTo(result));
        Assert.That(Run(new BpfAssembler().Move(R2, 100).Move(R1, 3).Compute32(operation, R2, R1).Return(R2)), Is.EqualTo(result));
    }

    /// <summary>One bit each for -1, 1 and 2 against 1.</summary>
    [TestCase(BpfCondition.Equal, 0b010)]
    [TestCase(BpfCondition.NotEqual, 0b101)]
    [TestCase(BpfCondition.AnyBit, 0b110)]
    [TestCase(BpfCondition.Greater, 0b101)]
    [TestCase(BpfCondition.GreaterOrEqual, 0b111)]
    [TestCase(BpfCondition.Less, 0b000)]
    [TestCase(BpfCondition.LessOrEqual, 0b010)]
    [TestCase(BpfCondition.SignedGreater, 0b001)]
    [TestCase(BpfCondition.SignedGreaterOrEqual, 0b011)]
    [TestCase(BpfCondition.SignedLess, 0b100)]
    [TestCase(BpfCondition.SignedLessOrEqual, 0b110)]
    public void The_kernel_jumps_when_the_name_says(BpfCondition condition, int taken) => Assert.That(
        new[] { -1, 1, 2 }.Aggregate(0u, (bits, left) => (bits << 1) | Run(new BpfAssembler().Move(R1, left).JumpIf(R1, condition, 1, "yes").Return(0).Label("yes").Return(1))),
        Is.EqualTo(taken));

    [Test]
    public void A_program_changes_a_packet()
    {
        BpfAssembler code = new BpfAssembler().Move(R2, 0x1234).ToBigEndian(R2, 16).Store(BpfSize.Half, R10, -2, R2)
            .Move(R2, 4).StackAddress(R3, -2).Move(R4, 2).Move(R5, 0).Call(BpfHelper.SkbStoreBytes).Return(R0);
        using var program = BpfProgram.Load(BpfProgramType.SchedCls, code);
        Assert.That(program.Run(_frame, out byte[] result), Is.Zero);
        Assert.That(result, Is.EqualTo((byte[])[0, 0, 0, 0, 0x12, 0x34, .. _frame[6..]]));
    }

    [Test]
    public void A_refusal_has_the_verifiers_words()
    {
        BpfException error = Assert.Throws<BpfException>(() => BpfProgram.Load(BpfProgramType.SchedCls, new BpfAssembler().Move(R0, 0).Label("here").Return(R7), name: "bad"))!;
        Assert.That(error.Message, Is.EqualTo("load program bad: R7 !read_ok, at instruction 1: (bf) r0 = r7 behind the label \"here\" (EACCES)."));
        Assert.That(error.VerifierLog, Does.Contain("0: (b7) r0 = 0"));
        Assert.That(() => Run(new BpfAssembler().Return(0).Return(1)), Throws.TypeOf<BpfException>().With.Message.Contains("unreachable insn"));
    }

    [Test]
    public void A_map_that_is_closed_is_not_mistaken_for_another()
    {
        var map = BpfMap.Create<int, int>(BpfMapType.Array, 1);
        BpfAssembler code = new BpfAssembler().LoadMap(R1, map).Return(0);
        map.Dispose();
        Assert.That(() => Run(code), Throws.TypeOf<ObjectDisposedException>());
    }

    [Test]
    public async Task Records_come_in_order_round_the_ring_and_wake_their_reader()
    {
        using var ring = BpfRingBuffer.Create(1);
        BpfAssembler code = new BpfAssembler().Move(R2, 0).StackAddress(R3, -24).Move(R4, 20).Call(BpfHelper.SkbLoadBytes)
            .LoadMap(R1, ring).StackAddress(R2, -24).Move(R3, 20).Move(R4, 0).Call(BpfHelper.RingbufOutput).Return(R0);
        using var program = BpfProgram.Load(BpfProgramType.SchedCls, code);
        Task<bool> woken = Task.Run(() => ring.Wait(CancellationToken.None));
        List<int> read = [];
        for (int i = 0; i < 1000; i++)
        {
            Assert.That(program.Run([.. BitConverter.GetBytes(i), .. _frame], out _), Is.Zero);
            if (i % 50 == 49 && await woken)
            {
                ring.Read(record => read.Add(record.Length == 20 ? BitConverter.ToInt32(record) : -1));
            }
        }

        Assert.That(read, Is.EqualTo(Enumerable.Range(0, 1000)));
        using var cancel = new CancellationTokenSource(10);
        Assert.That(ring.Wait(cancel.Token), Is.False);
    }

    [Test]
    public async Task A_signal_does_not_end_the_wait_for_a_record()
    {
        using var ring = BpfRingBuffer.Create(1);
        using var handler = PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => { });
        using var cancel = new CancellationTokenSource();
        var thread = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> woken = Task.Run(() =>
        {
            thread.SetResult(int.Parse(Path.GetFileName(new FileInfo("/proc/thread-self").LinkTarget!), CultureInfo.InvariantCulture));
            return ring.Wait(cancel.Token);
        });

        // The kernel prefers the thread that kill names. The first signals may arrive before the wait begins.
        for (int i = 0; i < 50; i++)
        {
            Assert.That(kill(await thread.Task, SIGWINCH), Is.Zero);
            await Task.Delay(1);
        }

        await cancel.CancelAsync();
        Assert.That(await woken, Is.False);
    }

    [Test]
    public void A_pinned_link_outlives_its_descriptor_takes_another_program_and_can_be_detached()
    {
        using var ns = NetworkNamespace.CreateUnpinned();
        string folder = Directory.CreateTempSubdirectory("swarmnet-bpf-").FullName, pin = Path.Combine(folder, "link");
        using BpfProgram refused = Refusing(ns, Errno.ECONNREFUSED), timedOut = Refusing(ns, Errno.ETIMEDOUT);
        try
        {
            BpfFileSystem.Mount(folder);
            using (BpfLink first = refused.AttachToCgroup())
            {
                first.Pin(pin);
            }

            Assert.That(Connect(), Is.EqualTo(SocketError.ConnectionRefused));
            using BpfLink link = BpfLink.Find(pin)!;
            link.Replace(timedOut);
            Assert.That((Connect(), link.ProgramId, link.IsAttached), Is.EqualTo((SocketError.TimedOut, timedOut.Id, true)));
            link.Detach();
            Assert.That((Connect(), link.IsAttached), Is.EqualTo((SocketError.NetworkUnreachable, false)));
        }
        finally
        {
            BpfFileSystem.Delete(folder);
        }

        SocketError Connect()
        {
            using var socket = new Socket(new SafeSocketHandle(ns.OpenSocket(AF_INET, SOCK_DGRAM, 0).Release(), ownsHandle: true));
            return Assert.Throws<SocketException>(() => socket.Connect(IPAddress.Parse("192.0.2.1"), 9))!.SocketErrorCode;
        }
    }

    [Test]
    public void A_program_at_an_interface_sees_its_packets()
    {
        string path = Path.Combine(Path.GetTempPath(), $"swarmnet-bpf-{Guid.NewGuid():N}");
        using var ns = NetworkNamespace.Create(path);
        try
        {
            const int Pass = 2, Loopback = 1;
            using var count = BpfMap.Create<int, long>(BpfMapType.Array, 1);
            BpfAssembler code = new BpfAssembler().Store(BpfSize.Word, R10, -4, 0).Lookup(count, -4).JumpIfZero(R0, "end").Move(R1, 1).AtomicAdd(BpfSize.DoubleWord, R0, 0, R1).Label("end").Return(Pass);
            using var program = BpfProgram.Load(BpfProgramType.Xdp, code, BpfAttachType.Xdp);
            using BpfLink link = program.AttachToInterface(Loopback, ns);
            using var socket = new Socket(new SafeSocketHandle(ns.OpenSocket(AF_INET, SOCK_DGRAM, 0).Release(), ownsHandle: true));
            socket.Bind(new IPEndPoint(IPAddress.Loopback, 9));
            socket.SendTo([1], socket.LocalEndPoint!);
            socket.Receive(new byte[1]);
            Assert.That((count[0], link.IsAttached), Is.EqualTo((1L, true)));
        }
        finally
        {
            NetworkNamespace.Delete(path);
        }
    }

    [Test]
    public void XDP_needs_no_attach_type_and_others_say_that_they_do()
    {
        using NetworkNamespace ns = NetworkNamespace.CreateUnpinned();
        using var xdp = BpfProgram.Load(BpfProgramType.Xdp, new BpfAssembler().Return(2));
        using var filter = BpfProgram.Load(BpfProgramType.SchedCls, new BpfAssembler().Return(0));
        using BpfLink link = xdp.AttachToInterface(1, ns);

        Assert.That(link.IsAttached, Is.True);
        Assert.That(() => filter.AttachToInterface(1, ns), Throws.TypeOf<BpfException>().With.Message.Contains("TcxIngress"));
        Assert.That(
            () => BpfProgram.Load(BpfProgramType.CgroupSockAddr, new BpfAssembler().Return(1)),
            Throws.TypeOf<BpfException>().With.Message.Contains("give its attach type"));
    }

    private static uint Run(BpfAssembler code)
    {
        using var program = BpfProgram.Load(BpfProgramType.SchedCls, code);
        return program.Run(_frame, out _);
    }

    private static BpfProgram Refusing(NetworkNamespace ns, Errno errno) => BpfProgram.Load(
        BpfProgramType.CgroupSockAddr,
        new BpfAssembler().Call(BpfHelper.GetNetnsCookie).Move64(R1, ns.Cookie).JumpIf(R0, BpfCondition.Equal, R1, "ours").Return(1)
            .Label("ours").Move(R1, -(int)errno).Call(BpfHelper.SetRetval).Return(0),
        BpfAttachType.CgroupInet4Connect);
}
