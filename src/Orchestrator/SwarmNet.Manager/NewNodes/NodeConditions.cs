using SwarmNet.Protocol;

namespace SwarmNet.Manager.NewNodes;

/// <summary>What makes a node unfit although it has a session. The scheduler, the API, events and metrics all read it here. Pure.</summary>
public static class NodeConditions
{
    /// <summary>Its state folder is full or cannot be written.</summary>
    public const string DiskFull = "DiskFull";

    /// <summary>Its host has lost an address by which the swarm knows it.</summary>
    public const string AddressMissing = "AddressMissing";

    /// <summary>It has failed the overlay check.</summary>
    public const string OverlayBroken = "OverlayBroken";

    /// <summary>Its gossip does not run, or reaches no other node.</summary>
    public const string GossipBroken = "GossipBroken";

    private const int MaxProblemLength = 400;

    /// <summary>All conditions that there are.</summary>
    public static IReadOnlyList<string> All { get; } = [DiskFull, AddressMissing, OverlayBroken, GossipBroken];

    /// <summary>The conditions that the node had when it last reported.</summary>
    public static IEnumerable<string> Of(Node node)
    {
        if (node.Description is { DiskProblem.Length: > 0 })
        {
            yield return DiskFull;
        }

        if (node.Admission is { Fault.Length: > 0, HasPaths: false } admission)
        {
            yield return admission.LacksAddress ? AddressMissing : OverlayBroken;
        }

        if (node.Admission is { LacksGossip: true })
        {
            yield return GossipBroken;
        }
    }

    /// <summary>Why the node gets no new tasks at all; null when nothing of the kind keeps them away.</summary>
    internal static string? Obstacle(Node node) => DiskProblem(node) ?? (AdmissionRules.IsCutOff(node) ? node.Admission.Fault : null);

    /// <summary>The status message of a node that is ready.</summary>
    internal static string Message(Node node) => (DiskProblem(node), AdmissionRules.Message(node.Admission)) switch
    {
        (null, var network) => network,
        (var disk, "") => $"this node gets no new tasks: {disk}",
        var (disk, network) => $"this node gets no new tasks: {disk}; {network}",
    };

    private static string? DiskProblem(Node node) =>
        node.Description is { DiskProblem: { Length: > 0 } text } ? Printable.Of(TaskStatusLimits.Cut(text, MaxProblemLength)) : null;
}
