namespace SwarmNet.Raft.Tests;

/// <summary>What an operator does wrong.</summary>
public enum Mistake
{
    /// <summary>A member starts with an empty folder.</summary>
    LostFolder,

    /// <summary>Two members, of one cluster or of two, start with each other's folders.</summary>
    SwappedFolders,

    /// <summary>A member starts with a copy of the folder of another one, which runs.</summary>
    CopiedFolder,

    /// <summary>A member starts with a backup of its folder.</summary>
    RestoredFolder,

    /// <summary>A new member of another cluster gets the address of one that is stopped.</summary>
    ReusedAddress,

    /// <summary>A cluster is forced, the former members run again, and the option stays set.</summary>
    StaleForce,

    /// <summary>A cluster is shrunk to one member, which restarts with the first members in its options.</summary>
    StaleMembers,
}
