namespace SwarmNet.Features.Volumes;

/// <summary>What a snapshot is for.</summary>
internal enum SnapshotPurpose
{
    /// <summary>It shows one instant of current copies, whose containers are frozen for that.</summary>
    Standby,

    /// <summary>It is most of what a move will need. Nothing is frozen, so it shows no instant.</summary>
    Precopy,

    /// <summary>It shows copies that are sealed for a move.</summary>
    Move,

    /// <summary>As for a standby copy, but the volumes need no stamps.</summary>
    Backup,
}
