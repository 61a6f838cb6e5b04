namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>Reduces a failing sequence until no single step or option can be left out.</summary>
internal static class Shrinker
{
    public static async Task<IReadOnlyList<Step>> ShrinkAsync(IReadOnlyList<Step> steps, Func<IReadOnlyList<Step>, Task<bool>> fails)
    {
        for (var isSmaller = true; isSmaller;)
        {
            isSmaller = false;

            // From the end, because later steps depend on earlier ones.
            for (var index = steps.Count - 1; index >= 0; index--)
            {
                await TryAsync([.. steps.Take(index), .. steps.Skip(index + 1)]);
            }

            for (var index = 0; index < steps.Count; index++)
            {
                foreach (var option in steps[index].Options)
                {
                    var step = steps[index] with { Options = [.. steps[index].Options.Where(other => other != option)] };
                    await TryAsync([.. steps.Take(index), step, .. steps.Skip(index + 1)]);
                }
            }

            async Task TryAsync(IReadOnlyList<Step> candidate)
            {
                if (candidate.Count > 0 && await fails(candidate))
                {
                    (steps, isSmaller) = (candidate, true);
                }
            }
        }

        return steps;
    }
}
