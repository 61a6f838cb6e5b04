namespace SwarmNet.Dns;

/// <summary>CLASS and QCLASS (RFC 1035 §3.2.4). In an OPT record the field is the sender's UDP payload size.</summary>
public enum DnsClass : ushort
{
    /// <summary>The Internet.</summary>
    IN = 1,

    /// <summary>Chaos, in which servers are asked about themselves.</summary>
    CH = 3,
}
