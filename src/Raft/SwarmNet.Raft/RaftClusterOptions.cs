using System.Net;

namespace SwarmNet.Raft;

/// <summary>Where a member of a <see cref="RaftCluster"/> is, where the others are, and how they know each other.</summary>
public sealed record RaftClusterOptions : RaftOptions
{
    /// <summary>Where the others reach this member: "host:port", with a name, an IPv4 address, or an IPv6 address in brackets.</summary>
    public required string Address { get; init; }

    /// <summary>
    /// The addresses of the first members, spelt as their <see cref="Address"/>, and the same at each. The first one founds the cluster, once all the
    /// others have said that they have none. A member that comes later names some that are there; later ones are found in the log.
    /// </summary>
    public required IReadOnlyList<string> Members { get; init; }

    /// <summary>What members show each other, or <see cref="RaftCertificates.None"/>.</summary>
    public required RaftCertificates Certificates { get; init; }

    /// <summary>Where to listen; null (default) = at <see cref="Address"/>, or, if that has a name, at its port on all of the host's addresses.</summary>
    public IPEndPoint? Listen { get; init; }

    /// <summary>
    /// Whether this member stays a learner: it gets the log, reads, and passes writes on, but never votes or leads, so no majority waits for
    /// it. A member that starts with another value than before is promoted or demoted. The first of <see cref="Members"/> must vote.
    /// </summary>
    public bool IsLearner { get; init; }
}
