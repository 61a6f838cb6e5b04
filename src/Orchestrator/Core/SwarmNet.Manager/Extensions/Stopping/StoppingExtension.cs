using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Why;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Extensions.Stopping;

/// <summary>A service with the label <c>swarmnet.stopped=true</c> has no tasks. All else of it stays: its scale, addresses and ports, and the specification to roll back to.</summary>
internal sealed class StoppingExtension : ManagerExtension
{
    private const string Label = "swarmnet.stopped";

    public override bool Stops(ServiceSpec spec) => ValueIn(spec) == "true";

    public override void RemoveOperable(ServiceSpec spec) => spec.Annotations.Labels.Remove(Label);

    public override void Revise(StoreTransaction transaction, Service service)
    {
        var value = ValueIn(service.Spec);
        if (transaction.View.Services.Get(service.Id) is { } before && ValueIn(before.Spec) != value)
        {
            ServiceRevision.KeepPrevious(before, service);

            // Both specifications say the same, so that no rollback stops or starts it.
            service.PreviousSpec?.Annotations.Labels.Remove(Label);
            if (value is not null)
            {
                service.PreviousSpec?.Annotations.Labels.Add(Label, value);
            }

            if (Stops(before.Spec) != Stops(service.Spec))
            {
                service.History[^1].Fields.Add(Stops(service.Spec) ? "Stopped" : "Started");
            }
        }

        if (Stops(service.Spec))
        {
            ServiceRevision.Complete(service, "the service is stopped", transaction.Now);
        }
    }

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        if (Stops(service.Spec))
        {
            var name = service.Spec.Annotations.Name;
            var scale = service is { JobStatus: null, Spec.Replicated: { } mode } ? $" with {Wording.Count((long)mode.Replicas, "replica")}" : "";
            yield return new(name, $"is stopped (label {Label})", $"`swarm service start {name}` starts it{scale}") { IsNote = true };
        }
    }

    private static string? ValueIn(ServiceSpec spec) => spec.Annotations is { } annotations && annotations.Labels.TryGetValue(Label, out var value) ? value : null;
}
