namespace SwarmNet.Features.Bench.Reports;

/// <summary>The median and the range of the rounds.</summary>
internal sealed record Spread(double Median, double Min, double Max)
{
    /// <summary>Null for no values.</summary>
    public static Spread? Of(IEnumerable<double> values) => values.Order().ToList() is { Count: > 0 } sorted
        ? new Spread((sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2, sorted[0], sorted[^1])
        : null;

    public bool Overlaps(Spread other) => Min <= other.Max && other.Min <= Max;
}
