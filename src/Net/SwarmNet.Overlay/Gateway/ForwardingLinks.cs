using SwarmNet.Netlink;

namespace SwarmNet.Overlay.Gateway;

/// <summary>What a <see cref="ForwardingGuard"/> cannot tell from a link's kind. Links are given by their names.</summary>
public sealed record ForwardingLinks
{
    /// <summary>Links that count as the host's cards do, such as the bridges and tunnels that it had while it did not forward.</summary>
    public ValueList<string> Unrouted { get; init; }

    /// <summary>Flows that begin from one link to the other are routed on purpose. Add a bridge to itself, for its own frames.</summary>
    public ValueList<(string From, string To)> Routed { get; init; }
}
