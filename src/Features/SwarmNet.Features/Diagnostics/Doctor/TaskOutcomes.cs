namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>What a node saw when it tried what a task needs. A probe that is null could not be made.</summary>
internal sealed record TaskOutcomes
{
    /// <summary>Why no sandbox could be made.</summary>
    public string? SetupError { get; init; }

    /// <summary>Whether anything came back through the sandbox's link to the host.</summary>
    public bool? Gateway { get; init; }

    /// <summary>Whether the sandbox reached its own server through a port that was published for it.</summary>
    public bool? HostPort { get; init; }

    /// <summary>Whether it reached any of <see cref="EgressTargets"/>.</summary>
    public bool? Egress { get; init; }

    /// <summary>The name servers, routers and managers that answer the host itself.</summary>
    public IReadOnlyList<string>? EgressTargets { get; init; }

    /// <summary>The host's cards on which IPv4 forwarding is off.</summary>
    public IReadOnlyList<string>? NotForwarding { get; init; }

    /// <summary>What the sandbox got from its resolver.</summary>
    public DnsOutcome? Resolver { get; init; }

    /// <summary>The best that the host itself got from <see cref="Servers"/>.</summary>
    public DnsOutcome? HostDns { get; init; }

    public IReadOnlyList<string>? Servers { get; init; }

    /// <summary>The ports of the routing mesh that lose connections, in words.</summary>
    public IReadOnlyList<string>? MeshFailures { get; init; }

    /// <summary>The VIPs that lose connections, and where, in words.</summary>
    public IReadOnlyList<string>? VipFailures { get; init; }
}

/// <summary>From the worst to the best.</summary>
internal enum DnsOutcome
{
    Silent,
    Failed,
    Answered,
}
