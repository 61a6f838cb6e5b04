namespace SwarmNet.Bpf.Programs;

public sealed partial class VxlanHeader
{
    /// <summary>As on the wire.</summary>
    [Obsolete("It is in network byte order. Use VniNumber, or RawVni for the same bytes.")]
    public Field Vni => RawVni;
}
