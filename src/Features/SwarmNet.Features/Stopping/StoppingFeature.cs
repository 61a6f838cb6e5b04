using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.StackBackups;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Stopping;

/// <summary>A service with the label <c>swarmnet.stopped=true</c> has no tasks. All else of it stays: its scale, addresses and ports, and the specification to roll back to.</summary>
internal sealed class StoppingFeature : ExplainingFeature
{
    private static string Label => KnownLabels.Stopped.Name;

    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("stopped");

    public override IEnumerable<IReconciler> Reconcilers() => [new PauseExpiry()];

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
                service.History[^1].Fields.Add(service.IsStopped() ? StopMarks.Stopped : "Started");
            }
        }

        if (service.IsStopped())
        {
            ServiceCommands.Complete(service, "the service is stopped", transaction.Now);
        }
    }

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        var (name, pause) = (service.Spec.Annotations.Name, StackPause.Of(view, service));
        if (service.IsStopped() && StackBackupsFeature.Blocking(view, service.Spec) is { } restore)
        {
            yield return restore.Explain(name);
        }
        else if (pause is not null && !pause.IsOverdue(view, now))
        {
            yield return new(name, $"is paused for a {pause.Purpose}, and starts again when that command ends") { IsNote = true };
        }
        else if (service.IsStopped() && StackBackupsFeature.AwaitedChoice(view, service.Spec) is var (stack, mixed))
        {
            yield return new(name, $"is stopped, and stack {stack} {mixed.Describe()}", MixedVolumes.Choices);
        }
        else if (service.IsStopped())
        {
            var scale = service is { JobStatus: null, Spec.Replicated: { } mode } ? $" with {Wording.Count((long)mode.Replicas, "replica")}" : "";
            var state = StopMarks.IsLeftFinished(service) ? "had finished before its backup" : $"is stopped (label {Label})";
            state = StopMarks.IsLeftOut(service) ? "is stopped, because the restored archive does not have it" : state;
            var text = pause is null ? state : $"was paused for a {pause.Purpose}, and has not started again";
            yield return new(name, text, $"`swarm service start {name}` starts it{scale}") { IsNote = pause is null };
        }
    }

    private static string? ValueIn(ServiceSpec spec) => KnownLabels.Stopped.TextIn(spec.Annotations?.Labels);
}
