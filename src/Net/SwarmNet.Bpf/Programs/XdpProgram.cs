using File = System.Runtime.CompilerServices.CallerFilePathAttribute;
using Line = System.Runtime.CompilerServices.CallerLineNumberAttribute;

namespace SwarmNet.Bpf.Programs;

/// <summary>A program for a link's driver: <see cref="BpfProgramType.Xdp"/>. Copying from and to the packet needs Linux 5.18.</summary>
public abstract class XdpProgram : FrameProgram
{
    /// <summary>XDP_DROP.</summary>
    protected const int Drop = 1;

    /// <summary>XDP_PASS: the kernel receives the packet.</summary>
    protected const int Pass = 2;

    /// <summary>XDP_TX: the packet leaves by the link that it came from.</summary>
    protected const int Transmit = 3;

    /// <summary>Starts a program.</summary>
    protected XdpProgram() =>
        Code.Mistakes.RefuseTypes(static type => type != BpfProgramType.Xdp, $"{GetType().Name} is an XdpProgram: load it as Xdp");

    /// <summary>The context.</summary>
    protected static XdpMd Xdp { get; } = new(Context);

    private protected override BpfHelper LoadBytes => BpfHelper.XdpLoadBytes;

    /// <summary>Passes the packet to the kernel unless the condition holds.</summary>
    protected void Require(Condition condition, [File] string file = "", [Line] int line = 0) =>
        If(!condition, () => Return(Pass, file, line), otherwise: null, file, line);

    /// <summary>Copies bytes of the packet to the stack. A packet that is too short is passed to the kernel.</summary>
    protected void Read(Value to, Value offset, int length, [File] string file = "", [Line] int line = 0) =>
        Require(Call(LoadBytes, Context, offset, to, length) == 0, file, line);

    /// <summary>Copies bytes into the packet, or drops it. Checksums stay as they are.</summary>
    protected void Write(Value offset, Value from, int length, [File] string file = "", [Line] int line = 0) =>
        If(Call(BpfHelper.XdpStoreBytes, Context, offset, from, length) != 0, () => Return(Drop, file, line), otherwise: null, file, line);
}
