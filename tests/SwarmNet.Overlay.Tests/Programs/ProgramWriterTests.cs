using System.Buffers.Binary;
using System.Reflection;
using System.Text.RegularExpressions;
using SwarmNet.Bpf;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Programs;

[Category("Kernel")]
public sealed partial class ProgramWriterTests
{
    [Test]
    public void The_fields_of_the_context_agree_with_the_header()
    {
        var abi = new CHeaderAssertions("linux/bpf.h");
        var context = new SkBuff(new Value.Register(BpfRegister.R1));
        foreach (PropertyInfo property in typeof(SkBuff).GetProperties().Where(static property => property.PropertyType == typeof(Field)))
        {
            var address = (Value.Binary)((Field)property.GetValue(context)!).Address;
            string member = WordStart().Replace(property.Name, "_").ToLowerInvariant();
            abi.Equal($"offsetof(struct __sk_buff, {member})", ((Value.Constant)address.Right).Number);
        }

        Assert.That(abi.Count, Is.GreaterThan(10));
        abi.Verify();
    }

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

        public Generated(Random random, byte[] packet)
        {
            (_random, _packet, _copy) = (random, packet, Allocate(packet.Length));
            Value shifted = Allocate(packet.Length + 8) + random.Next(8);
            Read(shifted, 0, packet.Length);
            Copy(_copy, shifted, packet.Length);
            Field result = Let(0);
            ulong expected = 0;
            for (int statement = 0; statement < 4; statement++)
            {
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
                return _random.Next(4) switch
                {
                    0 => (new Field(_copy + at, 1), _packet[at]),
                    1 => (new Field(_copy + at, 2, isBigEndian: true), BinaryPrimitives.ReadUInt16BigEndian(_packet.AsSpan(at))),
                    2 => (new Field(_copy + at, 4), BitConverter.ToUInt32(_packet, at)),
                    _ => ((Value)constant, (ulong)constant),
                };
            }

            var (a, b) = (NewValue(_random.Next(depth)), NewValue(depth - 1));
            return _random.Next(9) switch
            {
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
