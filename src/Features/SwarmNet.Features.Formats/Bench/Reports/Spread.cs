namespace SwarmNet.Features.Bench.Reports;

/// <summary>The median of the rounds, and their range or its confidence interval.</summary>
internal sealed record Spread(double Median, double Min, double Max)
{
    /// <summary>With fewer values, even their whole range misses the true median more often than once in 100 times.</summary>
    public const int ConfidentRounds = 8;

    private const double Risk = 0.01;

    /// <summary>Null for no values.</summary>
    public static Spread? Of(IEnumerable<double> values) => values.Order().ToList() is { Count: > 0 } sorted
        ? new Spread((sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2, sorted[0], sorted[^1])
        : null;

    /// <summary>The 99 % confidence interval of the median, from the sign test; null for too few values.</summary>
    public static Spread? ConfidenceOf(IReadOnlyList<double> values)
    {
        if (values.Count < ConfidentRounds)
        {
            return null;
        }

        // The number of values below the true median is binomial. Each end drops values while its tail stays within half of the risk.
        var dropped = 0;
        var probability = Math.Pow(0.5, values.Count);
        for (var tail = probability; ; dropped++)
        {
            probability *= (double)(values.Count - dropped) / (dropped + 1);
            tail += probability;
            if (tail > Risk / 2)
            {
                return Of(values.Order().Skip(dropped).SkipLast(dropped));
            }
        }
    }
}
