using SwarmNet.Agent.Tasks;
using SwarmNet.Grammar.Labels;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>How an endpoint's service is balanced: what its labels ask for.</summary>
public sealed record EndpointPolicy
{
    /// <summary>As a stock engine's endpoint: one share, no affinity, and clients of published ports appear as the entry node.</summary>
    public static EndpointPolicy Stock { get; } = new();

    /// <summary>Whether the endpoint answers through the node that was asked, so that clients may be shown with their own addresses.</summary>
    public bool ShowsSource { get; init; }

    /// <summary>Share of new flows.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>Null = none.</summary>
    public ClientAffinity? Affinity { get; init; }

    /// <summary>Null = the node's.</summary>
    public FlowTimeouts? Timeouts { get; init; }

    /// <summary>What the labels of a task's service, and of its container, ask for.</summary>
    /// <exception cref="TaskException">A label makes no sense.</exception>
    internal static EndpointPolicy Of(SwarmTask task)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in (task.ServiceAnnotations?.Labels ?? []).Concat(task.Spec?.Container?.Labels ?? []))
        {
            labels[name] = value;
        }

        var affinityTimeout = Duration(labels, KnownLabels.AffinityTimeout);
        var timeouts = new FlowTimeouts
        {
            TcpEstablished = Duration(labels, KnownLabels.TcpTimeout),
            Udp = Duration(labels, KnownLabels.UdpTimeout),
        };
        return new EndpointPolicy
        {
            Weight = WeightOf(labels),
            Affinity = IsSticky(labels) ? new ClientAffinity { Timeout = affinityTimeout } : null,
            Timeouts = timeouts == new FlowTimeouts() ? null : timeouts,
        };
    }

    private static bool IsSticky(Dictionary<string, string> labels) =>
        KnownLabels.Affinity.Read(Checked(labels, KnownLabels.Affinity, "is not known: it must be \"client-ip\" or \"none\""))
            == "client-ip";

    private static int WeightOf(Dictionary<string, string> labels) =>
        KnownLabels.Weight.Read(Checked(labels, KnownLabels.Weight, $"must be {KnownLabels.Weight.Expected}"))!.Value;

    private static TimeSpan? Duration(Dictionary<string, string> labels, DurationLabel label) =>
        label.Read(Checked(labels, label, "must be a time such as 90s, 30m or 2h"));

    // Managers refuse wrong values, but an earlier release may have stored one.
    private static Dictionary<string, string> Checked(Dictionary<string, string> labels, LabelDefinition label, string complaint) =>
        label.TextIn(labels) is { } text && !label.Accepts(text)
            ? throw new TaskException($"label {label.Name}={text} {complaint}") : labels;
}
