using System.Numerics;

namespace SwarmNet.Features.Bench.Reports;

/// <summary>The exact Mann-Whitney U test. It assumes no distribution, which matters because rounds often fall into two clusters.</summary>
internal sealed class RankTest
{
    private readonly Dictionary<(int, int), double[]> _distributions = [];

    /// <summary>The smallest p-value that samples of these sizes can give, which is that of samples that do not overlap.</summary>
    public static double SmallestP(int first, int second)
    {
        var orderings = 1.0;
        for (var i = 1; i <= first; i++)
        {
            orderings = orderings * (second + i) / i;
        }

        return Math.Min(1, 2 / orderings);
    }

    /// <summary>The two-sided p-value of a claim that holds for the pairs of values that <paramref name="supports"/> accepts.</summary>
    public double P(IReadOnlyList<double> first, IReadOnlyList<double> second, Func<double, double, bool> supports)
    {
        // A tie counts against the claim, so the distribution without ties errs on the safe side.
        var against = first.Sum(one => second.Count(other => !supports(one, other)));
        var sizes = (first.Count, second.Count);
        if (!_distributions.TryGetValue(sizes, out var atMost))
        {
            atMost = _distributions[sizes] = Distribution(first.Count, second.Count);
        }

        return Math.Min(1, 2 * atMost[against]);
    }

    /// <summary>The probability that U is at most each index. Orderings are counted by the Gaussian binomial coefficient.</summary>
    private static double[] Distribution(int first, int second)
    {
        var orderings = new BigInteger[(first * second) + 1];
        orderings[0] = 1;
        for (var i = 1; i <= first; i++)
        {
            // Multiplies the polynomial by (1 - q^(second + i)), and divides it by (1 - q^i).
            for (var u = orderings.Length - 1; u >= second + i; u--)
            {
                orderings[u] -= orderings[u - second - i];
            }

            for (var u = i; u < orderings.Length; u++)
            {
                orderings[u] += orderings[u - i];
            }
        }

        for (var u = 1; u < orderings.Length; u++)
        {
            orderings[u] += orderings[u - 1];
        }

        return [.. orderings.Select(count => (double)count / (double)orderings[^1])];
    }
}
