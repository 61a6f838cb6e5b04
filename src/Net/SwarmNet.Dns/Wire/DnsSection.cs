namespace SwarmNet.Dns;

/// <summary>The sections of a message, in their order (RFC 1035 §4.1).</summary>
public enum DnsSection
{
    /// <summary>Entries without TTL and data.</summary>
    Question,

    /// <summary>What was asked for.</summary>
    Answer,

    /// <summary>NS of a referral, SOA of a negative answer.</summary>
    Authority,

    /// <summary>What may be asked next, and OPT.</summary>
    Additional,
}
