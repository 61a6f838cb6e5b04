namespace SwarmNet.Agent.Network;

/// <summary>
/// Names that a network had until a short while ago. They are its own still: a service whose only task starts anew, on whichever node, is not asked for outside,
/// where somebody else may answer to its name. Not for ever: an alias may stand for a host outside, which is to be found again once the alias is gone.
/// </summary>
internal sealed class LapsedNames
{
    /// <summary>Longer than a task that has failed takes to run again elsewhere, its image pulled anew.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    /// <summary>Other nodes choose the names: of more than these the oldest are forgotten.</summary>
    public const int Capacity = 4096;

    private readonly List<(string Name, DateTimeOffset Until)> _lapsed = [];

    /// <summary>Those of the last <see cref="Update"/>.</summary>
    public IEnumerable<string> Names => _lapsed.Select(lapsed => lapsed.Name);

    /// <summary>Whether one of them has had its time.</summary>
    public bool AreDue(DateTimeOffset now) => _lapsed.Count > 0 && _lapsed[0].Until <= now;

    /// <summary>Endpoints with these names are gone. That others may still have them does no harm.</summary>
    /// <returns>The names that have left <see cref="Names"/>, once for each time; all of <paramref name="gone"/> have joined it.</returns>
    public List<string> Update(IReadOnlySet<string> gone, DateTimeOffset now)
    {
        if (gone.Count == 0 && !AreDue(now))
        {
            return [];
        }

        List<string> left = [.. _lapsed.Where(Leaves).Select(lapsed => lapsed.Name)];
        _lapsed.RemoveAll(Leaves);
        _lapsed.AddRange(gone.Select(name => (name, now + Lifetime)));
        var excess = Math.Max(0, _lapsed.Count - Capacity);
        left.AddRange(Names.Take(excess));
        _lapsed.RemoveRange(0, excess);
        return left;

        bool Leaves((string Name, DateTimeOffset Until) lapsed) => lapsed.Until <= now || gone.Contains(lapsed.Name);
    }
}
