namespace SwarmNet.Overlay.Repairs;

/// <summary>An entry that is missing (none is observed), unexpected (none is wanted) or altered (both, with one key).</summary>
internal readonly record struct Difference<TEntry>(TEntry? Observed, TEntry? Wanted)
    where TEntry : struct
{
    /// <summary>What is to be written, or if it is unexpected, removed.</summary>
    public TEntry Entry => Wanted ?? Observed.GetValueOrDefault();

    public bool IsUnexpected => Wanted is null;

    /// <param name="subject">What the entry is called; null = as it calls itself.</param>
    public Repair ToRepair(string? subject = null) => new(subject ?? $"{Entry}", Observed is null ? "was missing" : IsUnexpected ? "was not wanted" : "was altered");
}
