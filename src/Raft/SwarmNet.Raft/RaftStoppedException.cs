namespace SwarmNet.Raft;

/// <summary>
/// The member had stopped before the call: nothing was done, and the call is safe to repeat at another member. Catch it before its base
/// class, whose other instances leave the outcome unknown.
/// </summary>
public class RaftStoppedException : RaftProposalLostException
{
    /// <summary>Creates it with the reason.</summary>
    public RaftStoppedException(string message)
        : base(message)
    {
    }
}
