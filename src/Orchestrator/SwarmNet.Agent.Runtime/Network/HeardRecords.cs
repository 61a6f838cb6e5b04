namespace SwarmNet.Agent.Network;

/// <summary>What other nodes announce in one network, by the keys of their records. Null = nothing (any more) that makes sense.</summary>
/// <param name="IsWhole">These are all: what is not among them is no more. Else they are those that may have changed.</param>
internal sealed record HeardRecords(bool IsWhole)
{
    /// <summary>What their endpoints serve.</summary>
    public Dictionary<string, NetworkEndpoint?> Endpoints { get; init; } = [];

    /// <summary>Where they are.</summary>
    public Dictionary<string, PeerEntry?> Peers { get; init; } = [];
}
