namespace SwarmNet.Perf.Growth;

/// <summary>What is done with the things; a panel of the picture.</summary>
internal enum Cost
{
    /// <summary>All of them are made, from nothing.</summary>
    Load,

    /// <summary>One changes beside the others.</summary>
    Change,

    /// <summary>All that is there is gone through, and nothing changes.</summary>
    Review,
}
