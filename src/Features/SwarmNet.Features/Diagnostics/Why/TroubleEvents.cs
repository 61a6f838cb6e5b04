using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Mapping;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>
/// Puts reasons into events: the attribute <c>reason</c> where a node goes down or is removed by the swarm, or an update stops, and events of the type <c>task</c>, which Docker does not
/// have, where one fails or cannot be placed. Never a task's output. Not thread-safe.
/// </summary>
internal sealed class TroubleEvents
{
    // A thousand tasks that fail together must not push everything else out of the log.
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, DateTimeOffset> toldByService = [];

    public void Edit(ChangeEvents events) => events.Main = Explain(events.Main, events.Change, events.View, events.Now);

    /// <summary>The event to tell for a change, given Docker's own for it; null for none.</summary>
    public EngineEvent? Explain(EngineEvent? stock, in StoreEvent change, StoreView view, DateTimeOffset now)
    {
        switch (change.Before, change.After)
        {
            case (Node { Status.State: not NodeState.Down }, Node { Status.State: NodeState.Down } node):
                return With(stock!, [new NodeReasons(view, now).CauseOfOutage(node)]);
            case (Node { RemovalReason.Length: > 0 } node, null):
                return With(stock!, [new Reason(node.Id, node.RemovalReason)]);
            case (Service before, Service { UpdateStatus.State: State.UpdatePaused or State.UpdateRollbackStarted or State.UpdateRollbackPaused } service)
                when before.UpdateStatus?.State != service.UpdateStatus.State:
                return With(stock!, new Explainer(view, now).OfUpdate(service).Reasons);
            case (Service removed, null):
                toldByService.Remove(removed.Id);
                return stock;
            case (SwarmTask before, SwarmTask { Status.Err.Length: > 0 } task)
                when before.Status?.Err != task.Status.Err && view.Services.Get(task.ServiceId) is { } owner && now - toldByService.GetValueOrDefault(owner.Id) >= Quiet:
                toldByService[owner.Id] = now;
                var explanation = new Explainer(view, now).Of(task);
                var attributes = new Dictionary<string, string> { ["name"] = explanation.Name, ["service"] = owner.Spec.Annotations.Name };
                return With(new EngineEvent("task", Words.Of(task.Status.State), task.Id, attributes, "swarm", task.Meta?.UpdatedAt ?? now.ToTimestamp()), explanation.Reasons);
            default:
                return stock;
        }
    }

    private static EngineEvent With(EngineEvent happened, IEnumerable<Reason> reasons) =>
        string.Join("; ", reasons.Take(3).Select(reason => Wording.Plain(reason.Text))) is { Length: > 0 } text
            ? happened with { Attributes = new Dictionary<string, string>(happened.Attributes) { ["reason"] = text } }
            : happened;
}
