namespace SwarmNet.Raft;

/// <summary>How far <see cref="RaftOptions.ForceNewCluster"/> has come in a folder. Values are on disk; never renumber.</summary>
internal enum ForcedRecovery : byte
{
    /// <summary>The option acts at the next start that has it.</summary>
    None = 0,

    /// <summary>The new IDs are chosen, but the log may lack the new membership.</summary>
    Begun = 1,

    /// <summary>The option has acted, and has been set at every start since.</summary>
    Done = 2,
}
