namespace SwarmNet.Bpf.Programs;

/// <summary><c>struct __sk_buff</c> of linux/bpf.h, the context of a tc program. The names are those of its members.</summary>
public sealed class SkBuff(Value address) : Layout(address)
{
    /// <summary>Of the whole packet, in bytes.</summary>
    public Field Len => U32(0);

    /// <summary>PACKET_HOST and the like.</summary>
    public Field PktType => U32(4);

    /// <summary>The packet's mark.</summary>
    public Field Mark => U32(8);

    /// <summary>The EtherType.</summary>
    public Field Protocol => BigEndian16(16);

    /// <summary>Not 0 if a VLAN tag has been taken off.</summary>
    public Field VlanPresent => U32(20);

    /// <summary>That tag: its priority, and the VLAN in the lower 12 bits.</summary>
    public Field VlanTci => U32(24);

    /// <summary>For queueing disciplines.</summary>
    public Field Priority => U32(32);

    /// <summary>The link that it arrived on; 0 if this host has sent it.</summary>
    public Field IngressIfindex => U32(36);

    /// <summary>The link of the hook.</summary>
    public Field Ifindex => U32(40);

    /// <summary>Sixteen bits that only traffic control uses.</summary>
    public Field TcIndex => U32(44);

    /// <summary>The first word of <c>cb</c>, which carries an argument across a tail call.</summary>
    public Field Cb => U32(48);

    /// <summary>The start of the bytes that a program may read in place. The verifier wants a comparison with their end first.</summary>
    public Field Data => U32(76);

    /// <summary>The end of those bytes.</summary>
    public Field DataEnd => U32(80);

    /// <summary>How many segments the buffer holds.</summary>
    public Field GsoSegs => U32(164);

    /// <summary>The payload of each segment if the buffer holds several; else 0.</summary>
    public Field GsoSize => U32(176);
}
