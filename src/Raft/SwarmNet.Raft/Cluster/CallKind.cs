namespace SwarmNet.Raft;

/// <summary>What a <see cref="CallFrame"/> asks or answers, and what its body is. Values are on the wire; never renumber.</summary>
internal enum CallKind : byte
{
    /// <summary>Who are you? No body; the answer is an <see cref="Introduction"/>.</summary>
    Introduce = 1,

    /// <summary>To the leader: u64 id and UTF-8 address of who wants to be a member there. The answer is the <see cref="AddressBook"/>.</summary>
    Admit = 2,

    /// <summary>To the leader: u64 id of a learner that has caught up.</summary>
    Promote = 3,

    /// <summary>To the leader: the UTF-8 address of a member.</summary>
    Remove = 4,

    /// <summary>To the leader: a <see cref="ClusterEntry"/> with a command. Answered when it is applied there.</summary>
    Propose = 5,

    /// <summary>
    /// To the leader: u64 id. The answer is one byte, 0 when that node was removed; a stranger is refused. Some earlier releases answer 0
    /// for a stranger too, and others refuse this and the next two.
    /// </summary>
    IsMember = 6,

    /// <summary>To the leader: the UTF-8 address of the next leader; empty = the voter with the longest log.</summary>
    Transfer = 7,

    /// <summary>To the leader: u64 id of a voter that is to be a learner.</summary>
    Demote = 8,

    /// <summary>The answer, if it went well. Those below have a sentence in UTF-8.</summary>
    Done = 128,

    /// <summary>Nothing was done; ask again, maybe elsewhere.</summary>
    NotNow = 129,

    /// <summary>It makes no sense; nothing was done.</summary>
    Refused = 130,

    /// <summary>Nothing was done; the body is the path that cannot grow.</summary>
    DiskFull = 131,

    /// <summary>The outcome is unknown.</summary>
    Lost = 132,
}
