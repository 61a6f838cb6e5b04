using System.Runtime.InteropServices;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Systems;

/// <summary>A write to standard output or error failed with the system's error number.</summary>
internal sealed class OutputException(int descriptor, int error, bool isBrokenPipe)
    : IOException(Describe(descriptor == 1 ? "write /dev/stdout" : "write /dev/stderr", error), error)
{
    /// <summary>Whether the reader has gone.</summary>
    public bool IsBrokenPipe => isBrokenPipe;

    private static string Describe(string operation, int error) => OperatingSystem.IsLinux()
        ? new LinuxException(operation, (Errno)error).Message
        : $"{operation}: {Marshal.GetPInvokeErrorMessage(error)}";
}
