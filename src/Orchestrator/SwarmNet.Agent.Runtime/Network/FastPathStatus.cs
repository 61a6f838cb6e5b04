using System.Globalization;
using SwarmNet.Overlay.Acceleration;

namespace SwarmNet.Agent.Network;

/// <summary>Whether a node's overlay networks use the fast path.</summary>
/// <param name="IsOn">True when they do.</param>
/// <param name="Text">"on" or "off", followed by the uplink or the reason.</param>
public sealed record FastPathStatus(bool IsOn, string Text)
{
    /// <summary>The share of the recent tunnel packets that took it, and why the others did not; empty while it is off.</summary>
    public string Traffic { get; init; } = "";

    internal static FastPathStatus Unused { get; } = new(false, "off (no overlay network is in use)");

    internal static FastPathStatus TurnedOff { get; } = new(false, "off (overlay-fast-path is false)");

    internal static FastPathStatus Unavailable(string reason) => new(false, $"off ({reason})");

    internal static FastPathStatus On(string? uplink) =>
        new(true, $"on ({uplink ?? "within this host only: the data path is not IPv4 over Ethernet, WireGuard or tun"})");

    /// <summary>The <see cref="Traffic"/> between two readings, of which the first is null at the start.</summary>
    internal static string Describe(FastPathStatistics? before, FastPathStatistics now)
    {
        ulong fast = now.Fast - (before?.Fast ?? 0);

        // A packet that is on its way during a reading counts under another reason later, so a count can fall.
        List<(FastPathMiss Reason, long Count)> misses =
        [
            .. now.Misses.Select(miss => (miss.Key, Count: (long)(miss.Value - (before?.Misses[miss.Key] ?? 0))))
                .Where(static miss => miss.Count > 0).OrderByDescending(static miss => miss.Count),
        ];
        double total = fast + misses.Sum(static miss => (double)miss.Count);
        return total == 0 ? "no recent tunnel packets" : string.Join("; ",
        [
            string.Create(CultureInfo.InvariantCulture, $"{Share(fast)} of {total:N0} recent tunnel packets"),
            .. misses.Where(miss => miss.Count * 1000.0 >= total).Select(miss => $"{Share(miss.Count)} {Explain(miss.Reason)}"),
        ]);

        string Share(double count) => string.Create(CultureInfo.InvariantCulture, $"{100 * count / total:0.#}%");
    }

    private static string Explain(FastPathMiss reason) => reason switch
    {
        FastPathMiss.OtherLink => "used another link, were fragmented or were dropped",
        FastPathMiss.Lease => "started or renewed a lease",
        FastPathMiss.Forwarding => "were for the routing mesh or a task that may forward",
        FastPathMiss.Checksum => "had a checksum that the network card had not verified",
        FastPathMiss.Length => "were merged as UDP or had a wrong length",
        _ => "were of a kind that only the kernel carries",
    };
}
