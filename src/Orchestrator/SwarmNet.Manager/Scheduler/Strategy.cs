namespace SwarmNet.Manager.Scheduler;

/// <summary>How one of the nodes that could take a task is chosen; the names are those of Docker's first, standalone Swarm.</summary>
internal enum Strategy
{
    /// <summary>The node with the fewest tasks of the service, then with the fewest of all.</summary>
    Spread,

    /// <summary>The node of whose processors and memory the most is reserved, then the one with the most tasks.</summary>
    Binpack,

    /// <summary>Any, each with the same chance.</summary>
    Random,
}
