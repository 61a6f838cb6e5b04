namespace SwarmNet.Bpf.Programs;

/// <summary><c>struct bpf_sock</c>, the context of a program for the start or the end of a socket.</summary>
public sealed class Sock(Value address) : Layout(address)
{
    /// <summary>Such as 1 for SOCK_STREAM.</summary>
    public Field Type => U32(8);

    /// <summary>Such as 6 for TCP.</summary>
    public Field Protocol => U32(12);

    /// <summary>The IPv4 address that it is bound to, as on the wire.</summary>
    public Field SrcIp4 => U32(24);

    /// <summary>One of the four words of the IPv6 address that it is bound to, as on the wire.</summary>
    public Field SrcIp6(int word) => U32(28 + (4 * word));
}
