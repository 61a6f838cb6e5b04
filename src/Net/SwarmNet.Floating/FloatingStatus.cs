using System.Net;

namespace SwarmNet.Floating;

/// <summary>What keeps a host from taking an address, or from serving it.</summary>
public enum FloatingObstacle
{
    /// <summary>There is none.</summary>
    None,

    /// <summary>The address is on none of the host's networks.</summary>
    NoNetwork,

    /// <summary>The link to its network is down, or has no carrier.</summary>
    LinkDown,

    /// <summary>A machine that sends no heartbeats has the address, or this host has it from somebody else.</summary>
    InUse,

    /// <summary>The kernel or <see cref="FloatingHostOptions.ClaimAsync"/> has failed.</summary>
    Failure,

    /// <summary>A peer signs its heartbeats with another key, so the two hosts do not hear each other.</summary>
    WrongKey,

    /// <summary>A peer has this host's name. The hosts still elect one holder.</summary>
    DuplicateName,
}

/// <summary>How an address stands on this host.</summary>
/// <param name="Address">The address.</param>
/// <param name="IsHeld">Whether this host has it, and its claim has ended.</param>
/// <param name="Obstacle">What is wrong.</param>
/// <param name="Problem">The obstacle in a sentence; empty without one.</param>
public sealed record FloatingStatus(IPAddress Address, bool IsHeld, FloatingObstacle Obstacle, string Problem);
