using SwarmNet.Features.Dependencies;
using SwarmNet.Features.HealthChecks;
using SwarmNet.Grammar.Labels;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Deployments;

/// <summary>One stack in one view of the store.</summary>
internal sealed class StackState
{
    private readonly HashSet<string> _migrationIds;

    public StackState(StoreView view, string name)
    {
        (View, Name) = (view, name);
        Records = DeploymentRecords.Of(view, name);
        Services = [.. view.Services.All.Where(service =>
            NameOf(service.Spec) == name && KnownLabels.OneOffOf.TextIn(service.Spec.Annotations.Labels) is null)];
        _migrationIds = [.. Migrations.Of(view, Services).Select(job => job.Id)];
    }

    public StoreView View { get; }

    public string Name { get; }

    /// <summary>Oldest first.</summary>
    public List<DeploymentRecord> Records { get; }

    public DeploymentRecord? Latest => Records.LastOrDefault();

    /// <summary>Its services, without one-off commands.</summary>
    public List<Service> Services { get; }

    /// <summary>The name of a service's stack; null if it is in none.</summary>
    public static string? NameOf(ServiceSpec spec) => spec.Annotations?.Labels.GetValueOrDefault(StoreView.StackLabel);

    public Service? Find(string name) => View.Services.FindByName(name) is { } service && NameOf(service.Spec) == Name ? service : null;

    public bool IsMigration(Service service) => _migrationIds.Contains(service.Id);

    /// <summary>Whether a new task is believed once it is healthy, because its version has served before.</summary>
    public bool TrustsHealth(Service service) => HealthChecksFeature.HasCheck(service.Spec)
        && (service.UpdateStatus is { IsReturn: true } || (Latest is { RollbackTo: > 0, Outcome: Outcome.Running } rollback
            && rollback.Services.Any(member => !member.IsBystander && member.Spec.Annotations.Name == service.Spec.Annotations.Name
                && DeploymentJudge.IsSameVersion(member.Spec, service.Spec))));

    /// <summary>Whether the service runs to completion whenever it is updated. A scheduled job does not.</summary>
    public bool IsJob(Service service) => service.Runs is null
        && (service.JobStatus is not null || IsMigration(service) || Migrations.CompletedSlots(View, service) > 0
            || StopMarks.IsLeftFinished(service));
}
