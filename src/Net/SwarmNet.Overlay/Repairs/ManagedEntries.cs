namespace SwarmNet.Overlay.Repairs;

/// <summary>A table of keyed entries that the kernel takes one by one.</summary>
/// <param name="wanted">What there shall be.</param>
/// <param name="observe">What there is.</param>
/// <param name="apply">Puts differences right, in their order.</param>
internal sealed class ManagedEntries<TEntry>(Func<Entries<TEntry>> wanted, Func<Entries<TEntry>> observe, Action<IReadOnlyList<Difference<TEntry>>> apply)
    : ManagedTable<Difference<TEntry>>
    where TEntry : struct, IEntry<TEntry>
{
    /// <summary>The line that a difference has in a report.</summary>
    public Func<Difference<TEntry>, Repair> Words { get; init; } = static difference => difference.ToRepair();

    public override IReadOnlyList<Difference<TEntry>> Compare() => [.. observe().DifferencesFrom(wanted()).Where(difference => !Ignores(difference))];

    public override List<Repair> Describe(IReadOnlyList<Difference<TEntry>> differences) => [.. differences.Select(Words)];

    protected override void Apply(IReadOnlyList<Difference<TEntry>> differences) => apply(differences);
}
