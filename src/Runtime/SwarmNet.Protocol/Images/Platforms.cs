using System.Runtime.InteropServices;

namespace SwarmNet.Engine.Images;

/// <summary>This machine's platform in the spellings of others.</summary>
internal static class Platforms
{
    /// <summary>As images spell it (Go's <c>GOARCH</c>).</summary>
    public static string GoArchitecture => RuntimeInformation.OSArchitecture switch
    {
        Architecture.X64 => "amd64",
        Architecture.Arm64 => "arm64",
        Architecture.Arm => "arm",
        Architecture.X86 => "386",
        var other => other.ToString().ToLowerInvariant(),
    };

    /// <summary>The microarchitecture level of an x86-64 processor (System V psABI, table 3.1); null for any other.</summary>
    public static string? Variant()
    {
        string[] levels =
        [
            "cx16 lahf_lm popcnt pni sse4_1 sse4_2 ssse3", "avx avx2 bmi1 bmi2 f16c fma abm movbe xsave",
            "avx512f avx512bw avx512cd avx512dq avx512vl",
        ];
        var flags = GoArchitecture != "amd64" || !File.Exists("/proc/cpuinfo") ? null
            : File.ReadLines("/proc/cpuinfo").FirstOrDefault(line => line.StartsWith("flags", StringComparison.Ordinal))?.Split(' ');
        return flags is null ? null : $"v{1 + levels.TakeWhile(level => !level.Split(' ').Except(flags).Any()).Count()}";
    }

    /// <summary>As node descriptions spell it (<c>uname -m</c>).</summary>
    public static string MachineArchitecture => RuntimeInformation.OSArchitecture switch
    {
        Architecture.X64 => "x86_64",
        Architecture.Arm64 => "aarch64",
        Architecture.Arm => "armv7l",
        Architecture.X86 => "i686",
        var other => other.ToString().ToLowerInvariant(),
    };
}
