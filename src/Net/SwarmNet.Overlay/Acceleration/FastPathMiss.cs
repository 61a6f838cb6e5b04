namespace SwarmNet.Overlay.Acceleration;

/// <summary>Why a tunnel packet took the kernel's path.</summary>
public enum FastPathMiss
{
    /// <summary>It did not pass the uplink in one piece: it used another link, was fragmented, or was dropped on its way out.</summary>
    OtherLink,

    /// <summary>It started or renewed a lease.</summary>
    Lease,

    /// <summary>It was for an endpoint that may forward, such as the routing mesh's interface.</summary>
    Forwarding,

    /// <summary>
    /// The programs do not carry its kind: a batch of UDP datagrams, IPv6 with extension headers, or what the host's IPsec has decrypted.
    /// </summary>
    Protocol,

    /// <summary>Neither the network card nor GRO had verified its outer checksum.</summary>
    Checksum,

    /// <summary>Its lengths disagreed, as they do when several tunnel packets were merged as UDP.</summary>
    Length,
}
