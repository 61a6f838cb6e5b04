namespace SwarmNet.Features.Schedules;

/// <summary>What becomes of a run that is due while another still runs.</summary>
internal enum Overlap
{
    /// <summary>It does not take place.</summary>
    Skip,

    /// <summary>The other is stopped; it begins when that has ended.</summary>
    Replace,

    /// <summary>It begins when the other has ended. One waits at most.</summary>
    Queue,
}
