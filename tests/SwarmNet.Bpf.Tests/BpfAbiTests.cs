using System.Reflection;
using System.Text.RegularExpressions;
using SwarmNet.Linux;

namespace SwarmNet.Bpf;

[Category("Kernel")]
public sealed partial class BpfAbiTests
{
    [Test]
    public void Numbers_and_offsets_agree_with_the_header()
    {
        var abi = new CHeaderAssertions("linux/bpf.h");
        Check<BpfCommand>(static name => $"BPF_{name}");
        Check<BpfMapType>(static name => $"BPF_MAP_TYPE_{name}");
        Check<BpfProgramType>(static name => $"BPF_PROG_TYPE_{name}");
        Check<BpfHelper>(static name => $"BPF_FUNC_{name.ToLowerInvariant()}");
        Check<BpfAttachType>(static name => name.StartsWith("TCX", StringComparison.Ordinal) ? null : $"BPF_{name}"); // newer than Debian 12's header
        foreach (FieldInfo field in typeof(BpfFields).GetFields())
        {
            abi.Equal($"offsetof(union bpf_attr, {field.Name.Replace("__", ".", StringComparison.Ordinal)})", (int)field.GetRawConstantValue()!);
        }

        Type[] types =
            [typeof(BpfAssembler), typeof(BpfMap), typeof(BpfMap<int, int>), typeof(BpfRingBuffer), typeof(BpfLink), typeof(BpfCounters)];
        foreach (FieldInfo field in types
            .SelectMany(static type => type.GetFields(BindingFlags.NonPublic | BindingFlags.Static)).Where(static field => field.Name.StartsWith("BPF_", StringComparison.Ordinal)))
        {
            abi.Equal($"(unsigned){field.Name}", Convert.ToInt64(field.GetRawConstantValue()));
        }

        Assert.That(abi.Count, Is.GreaterThan(120), "reflection must have found the numbers");
        abi.Verify();

        void Check<T>(Func<string, string?> spell)
            where T : struct, Enum
        {
            foreach (T value in Enum.GetValues<T>())
            {
                if (spell(WordStart().Replace($"{value}", "_").ToUpperInvariant()) is { } name)
                {
                    abi.Equal(name, Convert.ToInt64(value));
                }
            }
        }
    }

    [GeneratedRegex("(?<=.)(?=[A-Z])")]
    private static partial Regex WordStart();
}
