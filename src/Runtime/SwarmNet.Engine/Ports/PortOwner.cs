namespace SwarmNet.Engine.Ports;

/// <summary>How an owner's claims compete with others.</summary>
internal enum ClaimKind
{
    /// <summary>A standalone container. It is refused a port that anybody else claims.</summary>
    Exclusive,

    /// <summary>A task. It takes a port over from other tasks and from shared claims, as a successor must during an update.</summary>
    Succeeding,

    /// <summary>A service that every host publishes. It is never refused, and waits for what others have.</summary>
    Shared,
}

/// <summary>Who claims ports of the host.</summary>
/// <param name="Id">For a container or task, the file that keeps its network namespace.</param>
/// <param name="Name">For messages, such as "container web".</param>
/// <param name="Kind">How it competes.</param>
/// <param name="ServiceId">The service that suffers when a claim is blocked; empty when there is none.</param>
internal sealed record PortOwner(string Id, string Name, ClaimKind Kind, string ServiceId = "");
