namespace SwarmNet.Overlay.Programs;

/// <summary><c>struct __sk_buff</c> of linux/bpf.h, the context of a tc program. The names are those of its members.</summary>
internal sealed class SkBuff(Value address) : Layout(address)
{
    public Field Len => U32(0);

    public Field PktType => U32(4);

    public Field Mark => U32(8);

    /// <summary>The EtherType.</summary>
    public Field Protocol => BigEndian16(16);

    public Field VlanPresent => U32(20);

    public Field Priority => U32(32);

    public Field IngressIfindex => U32(36);

    public Field Ifindex => U32(40);

    public Field TcIndex => U32(44);

    /// <summary>The first word of <c>cb</c>, which carries an argument across a tail call.</summary>
    public Field Cb => U32(48);

    /// <summary>The start of the bytes that a program may read in place. The verifier wants a comparison with their end first.</summary>
    public Field Data => U32(76);

    public Field DataEnd => U32(80);

    public Field GsoSegs => U32(164);

    /// <summary>The payload of each segment if the buffer holds several; else 0.</summary>
    public Field GsoSize => U32(176);
}
