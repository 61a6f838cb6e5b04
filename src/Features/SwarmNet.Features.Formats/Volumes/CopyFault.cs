namespace SwarmNet.Features.Volumes.Copying;

/// <summary>Why a copy failed. The values are the HTTP statuses by which nodes of every release report it.</summary>
internal enum CopyFault
{
    /// <summary>The volume changed when it should not have. The snapshot is intact, but shows no instant.</summary>
    Disturbed = 409,

    /// <summary>The snapshot is not what its node had made it.</summary>
    Damaged = 410,

    /// <summary>No patch can bring the receiver's copy up to date.</summary>
    NoBasis = 412,

    /// <summary>The nodes have no direct connection, or it broke.</summary>
    NoLink = 421,

    /// <summary>The copy is complete, but not equal to its source.</summary>
    Differs = 422,

    /// <summary>A backup is reading the snapshot.</summary>
    HeldByBackup = 423,

    /// <summary>The freeze was too short for a volume on Btrfs that its task's next start makes a subvolume.</summary>
    NoSubvolume = 424,

    /// <summary>A container that an earlier release has started cannot be frozen.</summary>
    OldContainer = 426,

    /// <summary>Only the message tells the cause.</summary>
    Other = 500,

    /// <summary>The last changes could not be staged within the freeze.</summary>
    MissedFreeze = 504,

    /// <summary>The disk is full, or nearly so.</summary>
    NoRoom = 507,
}
