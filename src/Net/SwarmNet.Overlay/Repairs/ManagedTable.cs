namespace SwarmNet.Overlay.Repairs;

/// <summary>
/// Something that we keep in the kernel as it is wanted: what is observed is compared with that, and the differences are put right and reported. Its kinds are
/// <see cref="ManagedEntries{TEntry}"/>, written one by one, and <see cref="ManagedNfTable"/>, written in a transaction. It has no state of its own.
/// </summary>
internal abstract class ManagedTable<TDifference>
{
    /// <summary>Differences that are none, such as the entries of others, or the elements of sets that rules fill. None by default.</summary>
    public Predicate<TDifference> Ignores { get; init; } = static _ => false;

    /// <summary>What the kernel has differently. Empty when all is well.</summary>
    public abstract IReadOnlyList<TDifference> Compare();

    /// <summary>Differences as a report.</summary>
    public abstract List<Repair> Describe(IReadOnlyList<TDifference> differences);

    /// <summary>Compares, and puts right what differs.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different.</returns>
    public List<Repair> Repair(bool inspectOnly = false) => Describe(Reconcile(inspectOnly));

    /// <summary>As <see cref="Repair"/>, without the words.</summary>
    public IReadOnlyList<TDifference> Reconcile(bool inspectOnly = false)
    {
        IReadOnlyList<TDifference> differences = Compare();
        if (differences.Count > 0 && !inspectOnly)
        {
            Apply(differences);
        }

        return differences;
    }

    protected abstract void Apply(IReadOnlyList<TDifference> differences);
}
