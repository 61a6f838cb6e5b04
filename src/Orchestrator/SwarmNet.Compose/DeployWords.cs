
namespace SwarmNet.Compose;

/// <summary>Our own options under <c>deploy</c>: <c>x-NAME</c> is the service's label <c>swarmnet.NAME</c>, whose value the manager judges.</summary>
internal static class DeployWords
{
    private static readonly string[] s_names =
    [
        "drain-time",
        "host-ip", "allow-from",
        "strategy",
        "schedule", "timezone", "schedule-overlap", "schedule-keep",
        "move-order", "move-timeout", "rebalance",
    ];

    public static IEnumerable<(string Option, string Label)> All => s_names.Select(name => ("x-" + name, "swarmnet." + name));
}
