namespace SwarmNet.Manager.Raft;

/// <summary>What <see cref="RoleStateMachine"/> wants done next.</summary>
public enum RoleStep
{
    /// <summary>Nothing, until a fact changes or time passes.</summary>
    Wait,

    /// <summary>Open the manager on the stored Raft state, or with a new Raft ID if there is none.</summary>
    StartManager,

    /// <summary>Ask the leader once to list this manager, with <see cref="ManagerMembership.AskToJoinAsync"/>.</summary>
    Join,

    /// <summary>Stop the manager and keep its files.</summary>
    StopManager,

    /// <summary>Stop the manager and rename its log, so that it comes back as another member.</summary>
    SetLogAside,

    /// <summary>Delete the manager's files.</summary>
    DiscardState,
}
