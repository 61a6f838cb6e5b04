namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>The entry that a host leaves in the list of nodes when it is wiped and joins again. It is only named, never removed.</summary>
/// <param name="Node">The old entry.</param>
/// <param name="Successor">The node that the host has become.</param>
/// <param name="IsCertain">False if it could also be another host, which has the same name.</param>
internal sealed record FormerEntry(Node Node, Node Successor, bool IsCertain)
{
    public bool Votes => Node.ManagerStatus is not null;

    public string Text
    {
        get
        {
            var verb = IsCertain ? "is" : "may be";
            var what = $"the entry {Node.Id} {verb} left over from {Wording.Name(Successor)}, which has joined again as {Successor.Id}";
            return Votes ? $"{what}; it still counts as a manager, so the swarm survives fewer failures" : what;
        }
    }

    public string Remedy => (IsCertain ? "" : "if that is the same host, ") + Removal(Node.Id, Votes);

    /// <summary>By ID, because the name now fits two nodes.</summary>
    public static string Removal(string id, bool votes) =>
        $"run {(votes ? $"`swarm node demote {id}`, and then " : "")}`swarm node rm {id}` once it is shown as Down";

    /// <summary>Null unless a later node has taken its place.</summary>
    public static FormerEntry? Of(Node node, IEnumerable<Node> all) =>
        all.Select(other => Between(node, other)).OfType<FormerEntry>().MaxBy(entry => (entry.IsCertain, entry.Successor.Meta.CreatedAt));

    /// <summary>The entries whose place this node has taken.</summary>
    public static IEnumerable<FormerEntry> Before(Node node, IEnumerable<Node> all) =>
        all.Select(other => Between(other, node)).OfType<FormerEntry>();

    private static FormerEntry? Between(Node old, Node later)
    {
        if (old.Meta?.CreatedAt is not { } joined || later.Meta?.CreatedAt is not { } joinedAgain || joinedAgain <= joined)
        {
            return null;
        }

        // The leader has called the later manager at this address, so the old one is gone even if nobody has missed it yet.
        if (old.ManagerStatus is { Addr.Length: > 0 } manager && manager.Addr == later.ManagerStatus?.Addr)
        {
            return IsLost(later) && !IsLost(old) ? null : new(old, later, IsCertain: true);
        }

        if (!IsLost(old) || IsLost(later) || old.Description is not { Hostname.Length: > 0 } host)
        {
            return null;
        }

        if (host.Hostname != later.Description?.Hostname)
        {
            return null;
        }

        // Workers behind one NAT have the same address, and may have the same name too.
        var hasSameAddress = old.Status?.Addr is { Length: > 0 } address && address == later.Status?.Addr;
        return old.ManagerStatus is null && !hasSameAddress ? null : new(old, later, hasSameAddress && old.ManagerStatus is not null);
    }

    private static bool IsLost(Node node) =>
        node is { Status.State: NodeState.Down } or { ManagerStatus.Reachability: Reachability.Unreachable };
}
