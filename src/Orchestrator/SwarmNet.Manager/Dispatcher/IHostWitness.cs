using System.Net;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>What the leader can learn of the other hosts without their heartbeats. Nothing here throws.</summary>
public interface IHostWitness
{
    /// <summary>Completes when <see cref="Lost"/> may have changed since this was read. While it is null, that is polled.</summary>
    Task? Changed => null;

    /// <summary>The hosts at which the gossip has lost a member, and has no other one alive.</summary>
    IReadOnlyCollection<IPAddress> Lost();

    /// <summary>The other hosts at which the gossip has a member alive.</summary>
    IReadOnlyList<IPAddress> Alive();

    /// <summary>Whether the host's kernel answers, whatever its daemon does. Ends within a few seconds.</summary>
    Task<bool> ProbeAsync(IPAddress host);

    /// <summary>The host's node is Down: the gossip waits for it no longer, so that its tasks leave all balancers and names.</summary>
    void GiveUp(IPAddress host);
}
