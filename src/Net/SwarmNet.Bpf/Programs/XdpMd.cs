namespace SwarmNet.Bpf.Programs;

/// <summary><c>struct xdp_md</c> of linux/bpf.h, the context of an XDP program.</summary>
public sealed class XdpMd(Value address) : Layout(address)
{
    /// <summary>The start of the frame. The verifier wants a comparison with its end before the program reads it in place.</summary>
    public Field Data => U32(0);

    /// <summary>The end of the frame.</summary>
    public Field DataEnd => U32(4);

    /// <summary>The link that it arrived on.</summary>
    public Field IngressIfindex => U32(12);

    /// <summary>The receive queue of that link.</summary>
    public Field RxQueueIndex => U32(16);
}
