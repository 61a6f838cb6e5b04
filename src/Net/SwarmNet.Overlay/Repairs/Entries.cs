namespace SwarmNet.Overlay.Repairs;

/// <summary>The entries of a table, as wanted or as observed; of several with one key the first that was added. Pure.</summary>
internal sealed class Entries<TEntry>() : HashSet<TEntry>(TEntry.ByKey)
    where TEntry : struct, IEntry<TEntry>
{
    /// <summary>
    /// What turns these into the wanted ones, in the order in which no entry ever lacks what it relies on: first what is missing or altered, from the lowest layer up, then what
    /// is unexpected, from the highest down. Allocates nothing where nothing differs.
    /// </summary>
    public IReadOnlyList<Difference<TEntry>> DifferencesFrom(Entries<TEntry> wanted)
    {
        List<Difference<TEntry>>? differences = null;
        foreach (TEntry entry in wanted)
        {
            bool isThere = TryGetValue(entry, out TEntry observed);
            if (!isThere || !observed.Satisfies(entry))
            {
                (differences ??= []).Add(new(isThere ? observed : null, entry));
            }
        }

        foreach (TEntry entry in this)
        {
            if (!wanted.Contains(entry))
            {
                (differences ??= []).Add(new(entry, null));
            }
        }

        return differences?.OrderBy(static difference => difference.IsUnexpected ? int.MaxValue - difference.Entry.Layer : difference.Entry.Layer).ToArray() ?? [];
    }

    /// <summary>Follows a kernel that has taken these.</summary>
    public void Apply(IEnumerable<Difference<TEntry>> differences)
    {
        foreach (Difference<TEntry> difference in differences)
        {
            Remove(difference.Entry);
            if (difference.Wanted is { } entry)
            {
                Add(entry);
            }
        }
    }
}
