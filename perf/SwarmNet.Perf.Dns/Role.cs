namespace SwarmNet.Perf.Dns;

/// <summary>What a server is started for.</summary>
internal enum Role
{
    /// <summary>Knows the <see cref="Names"/>.</summary>
    Zone,

    /// <summary>Asks the <see cref="Upstream"/>, through its cache.</summary>
    Forwarder,
}
