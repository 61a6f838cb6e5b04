using System.Runtime.InteropServices;
using SwarmNet.Linux;

namespace SwarmNet.Bpf;

/// <summary>The kernel has refused a call of bpf(2): what was tried, its error number, and for a program the verifier's words.</summary>
public sealed class BpfException : IOException
{
    internal BpfException(string operation, Errno errno, string? reason = null, string verifierLog = "")
        : base($"{operation}: {reason ?? Describe(errno)} ({errno}).", (int)errno) => (Operation, Errno, VerifierLog) = (operation, errno, verifierLog);

    /// <summary>The call and its object, for example <c>load program count</c>.</summary>
    public string Operation { get; }

    /// <summary>The kernel's error number.</summary>
    public Errno Errno { get; }

    /// <summary>The verifier's way to the instruction that it refused, at most 1 MiB; empty when no program was refused.</summary>
    public string VerifierLog { get; }

    private static string Describe(Errno errno) => errno switch
    {
        Errno.EPERM => "not permitted; it takes CAP_BPF, and CAP_NET_ADMIN for programs of the network, in the first user namespace"
            + (Environment.OSVersion.Version < new Version(5, 11) ? ", and on this kernel enough locked memory (ulimit -l)" : ""),
        Errno.ENOSYS => "this kernel has no bpf system call (CONFIG_BPF_SYSCALL)",
        _ => Marshal.GetPInvokeErrorMessage((int)errno),
    };
}
