using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.NewNodes;

/// <summary>Which nodes are kept from tasks that need overlay networks, and until when. Pure. Only a node's first session can begin a hold.</summary>
public static class AdmissionRules
{
    /// <summary>A node label: <c>true</c> admits the node whatever its trial says.</summary>
    public const string Label = "swarmnet.admit";

    /// <summary>What a node's status and the node itself say; empty while no fault is known.</summary>
    public static string Message(NodeAdmission? admission) => admission is not { Fault.Length: > 0 } ? ""
        : admission.IsHeld ? $"this node gets no tasks that need overlay networks until this is cured: {admission.Fault}"
        : $"overlay traffic fails at this node or at the others: {admission.Fault}";

    internal static NodeAdmission? AtSession(StoreView view, Node stored, NodeDescription? description) =>
        description is not { AnswersProbes: true } ? null
        : stored.Description is null && Witnesses(view, stored).Any() ? new NodeAdmission { IsHeld = true }
        : stored.Admission;

    internal static IEnumerable<Node> Witnesses(StoreView view, Node node) => view.Nodes.All.Where(other =>
        other.Id != node.Id && other is { Status.State: NodeState.Ready, Description.AnswersProbes: true, Admission: not { IsHeld: true } });

    internal static bool IsOverruled(Node node) => node.Spec?.Annotations?.Labels.GetValueOrDefault(Label) == "true";

    /// <summary>The first verdict decides over the hold; later ones change the words, or end it all.</summary>
    internal static NodeAdmission? After(NodeAdmission before, NodeAdmission verdict) =>
        verdict.Fault.Length == 0 ? null : new NodeAdmission { Fault = verdict.Fault, IsHeld = before.Fault.Length == 0 ? verdict.IsHeld : before.IsHeld };

    /// <summary>Not a person's container, which can run nowhere else.</summary>
    internal static bool Concerns(SwarmTask task) => task.Spec.Attachment is null && task.Networks.Any(attachment => attachment.Network?.DriverState?.Name == "overlay");
}
