namespace SwarmNet.Raft;

/// <summary>Waits for a proposal without a task. It is called on the node's threads, so it must not block.</summary>
internal interface IProposer
{
    /// <summary>The state machine has applied the entry.</summary>
    void Applied();

    void Failed(Exception reason);
}
