namespace SwarmNet.Bpf.Programs;

public sealed partial class SockAddr
{
    /// <summary>As on the wire.</summary>
    [Obsolete("It is in network byte order. Use UserPortNumber, or RawUserPort for the same bytes.")]
    public Field UserPort => RawUserPort;
}
