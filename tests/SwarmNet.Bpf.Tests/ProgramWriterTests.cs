using System.Buffers.Binary;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using SwarmNet.Linux;

namespace SwarmNet.Bpf.Programs;

[Category("Kernel")]
public sealed partial class ProgramWriterTests
{
    [Test]
    public void The_fields_of_the_contexts_agree_with_the_header()
    {
        var abi = new CHeaderAssertions("linux/bpf.h");
        var start = new Value.Register(BpfRegister.R1);
        (Layout Layout, string Name)[] contexts =
        [
            (new SkBuff(start), "__sk_buff"), (new SockAddr(start), "bpf_sock_addr"), (new Sock(start), "bpf_sock"),
            (new XdpMd(start), "xdp_md"),
        ];
        foreach ((Layout context, string name) in contexts)
        {
            foreach (PropertyInfo property in context.GetType().GetProperties().Where(static one => one.PropertyType == typeof(Field)))
            {
                string member = WordStart().Replace(property.Name.Replace("Raw", "", StringComparison.Ordinal), "_").ToLowerInvariant();
                abi.Equal($"offsetof(struct {name}, {member})", PlaceOf((Field)property.GetValue(context)!).Offset);
            }
        }

        abi.Equal("offsetof(struct bpf_sock_addr, user_ip6[3])", PlaceOf(new SockAddr(start).UserIp6(3)).Offset);
        abi.Equal("offsetof(struct bpf_sock, src_ip6[3])", PlaceOf(new Sock(start).SrcIp6(3)).Offset);
        Assert.That(abi.Count, Is.GreaterThan(20));
        abi.Verify();
    }

    [Test]
    public void A_lambda_finds_a_member_where_the_runtime_has_put_it()
    {
        var entry = new Struct<Entry>(new Value.Register(BpfRegister.R1));
        Assert.That(
            new[] { entry[e => e.Kind], entry[e => e.Bytes], entry.Part(e => e.Inner)[i => i.Port], entry[e => e.Last] }.Select(PlaceOf),
            Is.EqualTo([(0, 1), (8, 8), (20, 2), (316, 4)]));
        Assert.That(() => entry[e => e.Bytes + 1], Throws.ArgumentException.With.Message.Contains("a member of Entry"));
        Assert.That(() => entry[e => (long)e.Last], Throws.ArgumentException);
    }

    [Test]
    public void A_program_and_its_loader_share_a_struct()
    {
        using var map = BpfMap.Create<uint, Entry>(BpfMapType.Hash, 1);
        map[64] = new Entry(1, 100, new(0, 0), 0);
        using var program = BpfProgram.Load(BpfProgramType.SchedCls, new Accounting(map).Code);
        Assert.That(new[] { program.Run(new byte[64], out _), program.Run(new byte[64], out _) }, Is.EqualTo([0, 7]));
        Assert.That(map[64], Is.EqualTo(new Entry(1, 228, new(0, 0x5000), 7)));
    }

    [Test]
    public void A_refusal_names_the_line_of_CSharp()
    {
        using var map = BpfMap.Create<int, int>(BpfMapType.Hash, 1);
        var careless = new Careless(map);
        Assert.That(
            () => BpfProgram.Load(BpfProgramType.SchedCls, careless.Code),
            Throws.TypeOf<BpfException>().With.Message.Contains($"in ProgramWriterTests.cs:line {careless.Line} "));
    }

    [Test]
    public void What_Peek_has_found_cannot_be_used_after_another_call() =>
        Assert.That(static () => new LatePeek(), Throws.InvalidOperationException.With.Message.Contains("after another call"));

    [Test]
    public void Generated_programs_compute_what_CSharp_computes()
    {
        var random = new Random(TestSeed.Next());
        for (int round = 0; round < 200; round++)
        {
            byte[] packet = new byte[64];
            random.NextBytes(packet.AsSpan(14));
            var generated = new Generated(random, packet);
            using var program = BpfProgram.Load(BpfProgramType.SchedCls, generated.Code);
            Assert.That(program.Run(packet, out _), Is.EqualTo(generated.Expected), $"round {round}");
        }
    }

    [Test]
    public void A_call_that_would_destroy_a_partial_result_is_refused() =>
        Assert.That(static () => new LateCall(), Throws.InvalidOperationException.With.Message.Contains("assign its result first"));

    [GeneratedRegex("(?<=.)(?=[A-Z])")]
    private static partial Regex WordStart();

    private static (int Offset, int Length) PlaceOf(Field field) => (ExpressionCompiler.Split(field.Address).Offset, field.Length);

    [StructLayout(LayoutKind.Sequential, Size = 300)]
    private readonly record struct Inner(uint Address, ushort Port);

    private readonly record struct Entry(byte Kind, long Bytes, Inner Inner, int Last);

    private sealed class Accounting : PacketProgram
    {
        public Accounting(BpfMap<uint, Entry> map)
        {
            Struct<uint> key = Allocate<uint>();
            Set(key[k => k], Skb.Len);
            Struct<Entry> entry = Lookup(map, key);
            Require(entry.Exists);
            Do(FetchAdd(entry[e => e.Bytes], Skb.Len));
            Set(entry[e => e.Inner.Port].BigEndian, 80);
            Return(CompareExchange(entry[e => e.Last], 0, 7));
        }
    }

    private sealed class Careless : PacketProgram
    {
        public Careless(BpfMap<int, int> map)
        {
            Struct<int> key = Allocate<int>();
            Clear(key);
            Struct<int> found = Lookup(map, key);
            Require(found[value => value] == (Line = Here()));
            Return(Drop);
        }

        public int Line { get; }

        private static int Here([CallerLineNumber] int line = 0) => line;
    }

    private sealed class LatePeek : PacketProgram
    {
        public LatePeek()
        {
            Value time = Peek(Now);
            Do(Now);
            Return(time);
        }
    }

    private sealed class LateCall : PacketProgram
    {
        public LateCall() => Return(Skb.Len + Now);
    }

    /// <summary>Random assignments under random conditions, each of which is also computed here.</summary>
    private sealed class Generated : PacketProgram
    {
        private readonly Random _random;
        private readonly byte[] _packet;
        private readonly Value _copy;
        private readonly Variable _variable;
        private ulong _inVariable;

        public Generated(Random random, byte[] packet)
        {
            (_random, _packet, _copy) = (random, packet, Allocate(packet.Length));
            Value shifted = Allocate(packet.Length + 8) + random.Next(8);
            Read(shifted, 0, packet.Length);
            Copy(_copy, shifted, packet.Length);
            Field result = Let(0);
            Set(_variable = NewVariable(), 0);
            ulong expected = 0;
            for (int statement = 0; statement < 4; statement++)
            {
                (Value next, ulong inVariable) = NewValue(3);
                Set(_variable, next);
                _inVariable = inVariable;
                ((Condition condition, bool holds), var first, var second) = (NewCondition(2), NewValue(3), NewValue(3));
                If(condition, () => Set(result, result + first.Code), otherwise: () => Set(result, result ^ second.Code));
                expected = holds ? expected + first.Model : expected ^ second.Model;
            }

            Return(result ^ (result >> 32));
            Expected = (uint)(expected ^ (expected >> 32));
        }

        public uint Expected { get; }

        private (Condition Code, bool Model) NewCondition(int depth)
        {
            if (depth > 0)
            {
                var (left, right) = (NewCondition(depth - 1), NewCondition(_random.Next(depth)));
                return _random.Next(3) switch
                {
                    0 => (left.Code && right.Code, left.Model && right.Model),
                    1 => (left.Code || right.Code, left.Model || right.Model),
                    _ => (!left.Code, !left.Model),
                };
            }

            var a = NewValue(1);
            var b = _random.Next(3) == 0 ? a : NewValue(1);
            return _random.Next(6) switch
            {
                0 => (a.Code == b.Code, a.Model == b.Model),
                1 => (a.Code != b.Code, a.Model != b.Model),
                2 => (a.Code < b.Code, a.Model < b.Model),
                3 => (a.Code <= b.Code, a.Model <= b.Model),
                4 => (a.Code > b.Code, a.Model > b.Model),
                _ => (a.Code >= b.Code, a.Model >= b.Model),
            };
        }

        private (Value Code, ulong Model) NewValue(int depth)
        {
            int at = 4 * _random.Next(4, 15), bits = _random.Next(64);
            long constant = _random.NextInt64(long.MinValue, long.MaxValue) >> bits;
            if (depth == 0)
            {
                return _random.Next(5) switch
                {
                    3 => (_variable, _inVariable),
                    0 => (new Field(_copy + at, 1), _packet[at]),
                    1 => (new Field(_copy + at, 2, isBigEndian: true), BinaryPrimitives.ReadUInt16BigEndian(_packet.AsSpan(at))),
                    2 => (new Field(_copy + at, 4), BitConverter.ToUInt32(_packet, at)),
                    _ => ((Value)constant, (ulong)constant),
                };
            }

            var (a, b) = (NewValue(_random.Next(depth)), NewValue(depth - 1));
            return _random.Next(10) switch
            {
                8 => (a.Code % (b.Code | 1), a.Model % (b.Model | 1)),
                0 => (a.Code + b.Code, a.Model + b.Model),
                1 => (a.Code - b.Code, a.Model - b.Model),
                2 => (a.Code * b.Code, a.Model * b.Model),
                3 => (a.Code / (b.Code | 1), a.Model / (b.Model | 1)),
                4 => (a.Code & b.Code, a.Model & b.Model),
                5 => (a.Code | b.Code, a.Model | b.Model),
                6 => (a.Code ^ b.Code, a.Model ^ b.Model),
                7 => (b.Code << bits, b.Model << bits),
                _ => (b.Code >> bits, b.Model >> bits),
            };
        }
    }
}
