using System.Net;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.NewNodes;

/// <summary>
/// Which nodes are kept from tasks that need overlay networks, and until when. Pure. A node is checked at its first session, when its
/// address changes and from time to time, and is held without a check when it reports that its host has lost its address.
/// </summary>
public static class AdmissionRules
{
    /// <summary>A node label: <c>true</c> admits the node whatever its trial says.</summary>
    public const string Label = "swarmnet.admit";

    /// <summary>What a node's status and the node itself say; empty while no fault is known.</summary>
    public static string Message(NodeAdmission? admission) => admission is not { Fault.Length: > 0 } ? ""
        : admission.LacksAddress ? (admission.IsHeld ? $"this node gets no tasks: {admission.Fault}" : admission.Fault)
        : admission.IsHeld ? $"this node gets no tasks that need overlay networks until this is fixed: {admission.Fault}"
        : $"overlay traffic fails at this node or at the others: {admission.Fault}";

    internal static NodeAdmission? AtSession(StoreView view, Node stored, NodeDescription? description, string address) =>
        description is not { AnswersProbes: true } ? null
        : description.MissingAddress.Length > 0 ? OfMissingAddress(view, stored, description.MissingAddress)
        : stored.Description is null && Witnesses(view, stored).Any() ? new NodeAdmission { IsHeld = true }
        : stored.Admission is { LacksAddress: true }
            || (stored is { Admission: null, Status.Addr: { Length: > 0 } last } && last != address)
            ? new NodeAdmission()
        : stored.Admission;

    /// <summary>
    /// The node is held only while another one can take its tasks: alone, it still serves the clients that reach it. Nodes whose state is
    /// unknown after an election neither begin nor end a hold.
    /// </summary>
    internal static NodeAdmission OfMissingAddress(StoreView view, Node node, string address) => new()
    {
        LacksAddress = true,
        IsHeld = !IsOverruled(node) && view.Nodes.All.Any(other => other.Id != node.Id && other.Description is { MissingAddress: "" }
            && (other.Status?.State == NodeState.Ready || (other.Status?.State == NodeState.Unknown && IsCutOff(node)))),
        Fault = $"its host no longer has the address {(IPAddress.TryParse(address, out var parsed) ? parsed : "that it joined with")}, "
            + "so no other node can send it traffic. Restore the address, or set the daemon's swarm-default-advertise-addr to the new one "
            + "and restart the daemon. To change --data-path-addr, leave the swarm and join again",
    };

    /// <summary>Whether the node gets no tasks at all, and loses those that <see cref="Concerns"/> names.</summary>
    internal static bool IsCutOff(Node node) => node.Admission is { IsHeld: true, LacksAddress: true };

    internal static IEnumerable<Node> Witnesses(StoreView view, Node node) => view.Nodes.All.Where(other =>
        other.Id != node.Id && other is { Status.State: NodeState.Ready, Description.AnswersProbes: true }
        && other.Admission is not ({ IsHeld: true } or { LacksAddress: true }));

    internal static bool IsOverruled(Node node) => node.Spec?.Annotations?.Labels.GetValueOrDefault(Label) == "true";

    /// <summary>The first verdict decides over the hold; later ones change the words, or end it all.</summary>
    internal static NodeAdmission? After(NodeAdmission before, NodeAdmission verdict) =>
        before.LacksAddress != verdict.LacksAddress ? before // A session has overtaken the verdict.
        : verdict.LacksAddress ? verdict
        : verdict.Fault.Length == 0 ? null
        : new NodeAdmission(verdict) { IsHeld = before.Fault.Length == 0 ? verdict.IsHeld : before.IsHeld };

    /// <summary>Not a person's container, which can run nowhere else.</summary>
    internal static bool Concerns(SwarmTask task) => task.Spec.Attachment is null && task.Networks.Any(attachment => attachment.Network?.DriverState?.Name == "overlay");
}
