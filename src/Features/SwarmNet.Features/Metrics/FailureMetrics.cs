using System.Diagnostics.Metrics;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Features.Metrics;

/// <summary>The counters of each service's failed tasks and kills for memory.</summary>
internal sealed class FailureMetrics : IDisposable
{
    private readonly Meter _meter = new(ManagerTelemetry.MeterName);
    private readonly List<TaskCounter> _counters = [];

    /// <param name="store">The store of a manager; null on other nodes.</param>
    /// <param name="time">The clock.</param>
    public FailureMetrics(Func<ClusterStore?> store, TimeProvider time)
    {
        Counter("swarmnet.service.tasks.failed", "{task}", "Tasks that have failed or were rejected.", TaskCounter.Failures);
        Counter("swarmnet.service.tasks.oom_kills", "{process}", "Processes of tasks that were killed for memory.", TaskCounter.OomKills);

        void Counter(string name, string unit, string description, Func<TaskStatus, long> figure)
        {
            var counter = new TaskCounter(store, figure, time);
            _counters.Add(counter);
            _meter.CreateObservableCounter(name, Observe, unit, description);

            IEnumerable<Measurement<long>> Observe() => counter.Read()
                .Select(one => new Measurement<long>(one.Total, new Tag(ServiceMetrics.NameTag, one.Service.Spec.Annotations.Name)));
        }
    }

    public void Dispose()
    {
        _meter.Dispose();
        _counters.ForEach(counter => counter.Dispose());
    }
}
