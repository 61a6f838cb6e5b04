namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>How often a <see cref="NetemQdisc"/> does something to a packet; both numbers in parts of <see cref="uint.MaxValue"/>.</summary>
/// <param name="Probability">0 = never.</param>
/// <param name="Correlation">How much a decision depends on the one before; 0 = not at all.</param>
public readonly record struct NetemChance(uint Probability, uint Correlation = 0)
{
    /// <summary>From percentages, 0 to 100.</summary>
    public static NetemChance Percent(double probability, double correlation = 0) => new(PartsOf(probability), PartsOf(correlation));

    private static uint PartsOf(double percent) => percent is >= 0 and <= 100
        ? (uint)Math.Round(percent / 100 * uint.MaxValue)
        : throw new ArgumentOutOfRangeException(nameof(percent), percent, "A percentage is from 0 to 100.");
}
