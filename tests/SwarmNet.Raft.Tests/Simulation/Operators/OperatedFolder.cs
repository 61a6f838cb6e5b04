namespace SwarmNet.Raft.Tests;

/// <summary>A member's folder, as an operator moves and copies it.</summary>
internal sealed record OperatedFolder(RaftMembership First)
{
    public required MemberIdentity Identity { get; set; }

    /// <summary>The truth that members cannot see: the founding or forcing that its log goes back to; 0 while it has no log.</summary>
    public ulong History { get; set; }

    public HardState HardState { get; set; }

    public List<LogEntry> Entries { get; init; } = [];

    public OperatedFolder Copy() => this with { Entries = [.. Entries] };
}
