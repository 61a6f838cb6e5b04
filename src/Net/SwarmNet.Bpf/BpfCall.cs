using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Bpf;

/// <summary>One call of bpf(2): its <c>union bpf_attr</c>, all zeros but for the <see cref="BpfFields"/> that are set.</summary>
[InlineArray(Size)]
internal unsafe struct BpfCall
{
    private const int Size = 120;
    private const int NameSize = 16; // BPF_OBJ_NAME_LEN

    private static readonly int _number = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 321,
        Architecture.Arm64 => 280,
        var other => throw new PlatformNotSupportedException($"This package knows bpf(2) on x86-64 and arm64, not on {other}."),
    };

    private byte _first;

    public void Set(int field, int value) => MemoryMarshal.Write(this[field..], value);

    public void Set(int field, void* address) => MemoryMarshal.Write(this[field..], (ulong)address);

    public void SetName(int field, string name)
    {
        if (name.Length >= NameSize || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.'))
        {
            throw new ArgumentException($"\"{name}\" is no name for a map or program: at most {NameSize - 1} letters, digits, underscores and dots.", nameof(name));
        }

        Encoding.ASCII.GetBytes(name, this[field..]);
    }

    public readonly int Get(int field) => MemoryMarshal.Read<int>(this[field..]);

    /// <summary>The result, or −1 and <see cref="LinuxException.LastErrno"/>.</summary>
    public int Run(BpfCommand command)
    {
        fixed (byte* attributes = &_first)
        {
            return (int)LibC.syscall(_number, (int)command, attributes, Size);
        }
    }

    /// <exception cref="BpfException">The call failed.</exception>
    public int Run(BpfCommand command, string operation) => Run(command) is >= 0 and var result ? result : throw new BpfException(operation, LinuxException.LastErrno);
}
