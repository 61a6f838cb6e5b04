namespace SwarmNet.EngineApi;

/// <summary>The <c>code</c> of an error, by which a client decides what to do. Earlier releases and Docker's routes send none.</summary>
internal enum ErrorCode
{
    None,

    /// <summary>The stack is no longer as it was planned for, or must be waited for.</summary>
    PlanOutdated,

    /// <summary>Another command has paused the stack, or the leader is finishing a restore.</summary>
    PauseTaken,

    /// <summary>The pause is over, or one of its services was started.</summary>
    PauseEnded,

    /// <summary>Only another restore, or the stack's removal, is accepted.</summary>
    RestoreUnfinished,

    /// <summary>A task, a move or a node is still busy with a volume.</summary>
    VolumeBusy,

    /// <summary>The stream of an exec was cut, so its exit code would not tell whether the job was done.</summary>
    StreamBroken,

    /// <summary>The swarm cannot take the archive as it is, so repeating the request does not help.</summary>
    RestoreRefused,
}
