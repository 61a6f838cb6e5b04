using System.Diagnostics.Metrics;
using SwarmNet.Features.Dependencies;

using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Features.Metrics;

/// <summary>Gauges for each service in the meter <c>SwarmNet.Manager</c>, read from a store when they are collected.</summary>
public sealed class ServiceMetrics : IDisposable
{
    /// <summary>The tag with a service's name.</summary>
    public const string NameTag = "swarm.service.name";

    private readonly Meter _meter = new(ManagerTelemetry.MeterName);

    /// <summary>Tells of the services until it is disposed of.</summary>
    /// <param name="current">The store now; null while there is none.</param>
    public ServiceMetrics(Func<StoreView?> current)
    {
        Gauge("swarmnet.service.tasks.desired", "Tasks that should run.", (view, service, name) => [new(Desired(view, service), name)]);
        Gauge("swarmnet.service.tasks.running", "Tasks that run.", (view, service, name) => [new((long)ServiceTaskCounts.Of(view, service).Running, name)]);
        Gauge("swarmnet.service.tasks", "Tasks by state, with those of the history.", (view, service, name) => view.TasksOfService(service.Id)
            .CountBy(task => task.Status?.State ?? default).Select(state => new Measurement<long>(state.Value, name, new Tag("state", $"{state.Key}".ToLowerInvariant()))));

        void Gauge(string name, string description, Func<StoreView, Service, Tag, IEnumerable<Measurement<long>>> observe) => _meter.CreateObservableGauge(
            name, () => current() is { } view ? view.Services.All.SelectMany(service => observe(view, service, new Tag(NameTag, service.Spec.Annotations.Name))) : [], "{task}", description);
    }

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    /// <summary>A job or a migration that is done wants nothing, or it would look short of tasks for ever.</summary>
    internal static long Desired(StoreView view, Service service)
    {
        var counts = ServiceTaskCounts.Of(view, service);
        if (service.Spec.ReplicatedJob is { } job)
        {
            return (long)Math.Min(counts.Desired, job.TotalCompletions - Math.Min(job.TotalCompletions, counts.Completed));
        }

        var done = Migrations.CompletedSlots(view, service);
        var isMeantToEnd = done > 0 && (service.Spec.Task.Restart?.Condition == RestartPolicy.Types.Condition.RestartOnNone
            || Migrations.Of(view, view.Services.All).Any(migration => migration.Id == service.Id));
        return Math.Max(0, (long)counts.Desired - (isMeantToEnd ? done : 0));
    }
}
