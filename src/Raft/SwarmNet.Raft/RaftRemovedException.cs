namespace SwarmNet.Raft;

/// <summary>The cluster has removed this member, which has therefore stopped. Its <c>Completion</c> and its calls throw this.</summary>
public sealed class RaftRemovedException : RaftStoppedException
{
    /// <summary>Creates it with the reason.</summary>
    public RaftRemovedException(string message)
        : base(message)
    {
    }
}
