using System.Runtime.InteropServices;

namespace SwarmNet.Engine.Containers.Confinement;

/// <summary>What the conditions of a seccomp profile ask of the machine.</summary>
/// <param name="Name">Its architecture in conditions.</param>
/// <param name="Architecture">The same in the lists of architectures.</param>
/// <param name="Kernel">Release of the kernel, of which conditions know two numbers.</param>
internal sealed record SeccompMachine(string Name, string Architecture, Version Kernel)
{
    public static SeccompMachine Current { get; } = Of(RuntimeInformation.OSArchitecture, Environment.OSVersion.Version);

    public static SeccompMachine Of(Architecture architecture, Version kernel)
    {
        var (name, scmp) = architecture switch
        {
            System.Runtime.InteropServices.Architecture.X64 => ("amd64", "X86_64"),
            System.Runtime.InteropServices.Architecture.Arm64 => ("arm64", "AARCH64"),
            System.Runtime.InteropServices.Architecture.LoongArch64 => ("loongarch64", "LOONGARCH64"),
            var other => (other.ToString().ToLowerInvariant(), other.ToString().ToUpperInvariant()),
        };
        return new SeccompMachine(name, "SCMP_ARCH_" + scmp, new Version(kernel.Major, kernel.Minor));
    }
}
