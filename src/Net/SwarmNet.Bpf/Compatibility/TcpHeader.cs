namespace SwarmNet.Bpf.Programs;

public sealed partial class TcpHeader
{
    /// <summary>As on the wire.</summary>
    [Obsolete("It is in network byte order. Use SourcePortNumber, or RawSourcePort for the same bytes.")]
    public Field SourcePort => RawSourcePort;

    /// <summary>As on the wire.</summary>
    [Obsolete("It is in network byte order. Use DestinationPortNumber, or RawDestinationPort for the same bytes.")]
    public Field DestinationPort => RawDestinationPort;
}
