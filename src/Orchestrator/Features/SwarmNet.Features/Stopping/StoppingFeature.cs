using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Stopping;

/// <summary>A service with the label <c>swarmnet.stopped=true</c> has no tasks. All else of it stays: its scale, addresses and ports, and the specification to roll back to.</summary>
internal sealed class StoppingFeature : ExplainingFeature
{
    private static string Label => KnownLabels.Stopped.Name;

    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("stopped");

    public override void Revise(StoreTransaction transaction, Service service)
    {
        var value = ValueIn(service.Spec);
        if (transaction.View.Services.Get(service.Id) is { } before && ValueIn(before.Spec) != value)
        {
            ServiceCommands.KeepPrevious(before, service);

            // Both specifications say the same, so that no rollback stops or starts it.
            service.PreviousSpec?.Annotations.Labels.Remove(Label);
            if (value is not null)
            {
                service.PreviousSpec?.Annotations.Labels.Add(Label, value);
            }

            if (before.IsStopped() != service.IsStopped())
            {
                service.History[^1].Fields.Add(service.IsStopped() ? "Stopped" : "Started");
            }
        }

        if (service.IsStopped())
        {
            ServiceCommands.Complete(service, "the service is stopped", transaction.Now);
        }
    }

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        if (service.IsStopped())
        {
            var name = service.Spec.Annotations.Name;
            var scale = service is { JobStatus: null, Spec.Replicated: { } mode } ? $" with {Wording.Count((long)mode.Replicas, "replica")}" : "";
            yield return new(name, $"is stopped (label {Label})", $"`swarm service start {name}` starts it{scale}") { IsNote = true };
        }
    }

    private static string? ValueIn(ServiceSpec spec) => KnownLabels.Stopped.TextIn(spec.Annotations?.Labels);
}
