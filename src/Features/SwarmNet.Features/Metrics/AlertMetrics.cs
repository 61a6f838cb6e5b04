using System.Diagnostics.Metrics;
using SwarmNet.Ca;
using SwarmNet.Engine;
using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Features.Volumes;
using RunState = SwarmNet.Protocol.JobRun.Types.State;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Features.Metrics;

/// <summary>The gauges that exist for the rules in <c>packaging/prometheus-rules.yml</c>. They are read when they are collected.</summary>
internal sealed class AlertMetrics : IDisposable
{
    private readonly Meter _meter = new(ManagerTelemetry.MeterName);

    /// <param name="store">The store of a manager; null on other nodes.</param>
    /// <param name="certificate">The node's own certificate; null outside a swarm.</param>
    /// <param name="folder">The daemon's state folder.</param>
    /// <param name="time">The clock.</param>
    public AlertMetrics(Func<StoreView?> store, Func<NodeCertificate?> certificate, string folder, TimeProvider time)
    {
        Gauge("swarmnet.service.job.failed", null, "1 if a job's last run has failed or was missed.", OfStore(view => view.Services.All
            .Where(service => service.JobStatus is not null || service.Runs is not null)
            .Select(service => OfService(service, HasFailed(view, service) ? 1 : 0))));
        Gauge("swarmnet.service.tasks.waiting_for_volume", null, "Tasks that wait for a volume.", OfStore(view => view.Services.All
            .Where(service => service.Spec.Task?.Container is { Mounts.Count: > 0 } || SlotVolumeRecords.HasAny(view, service))
            .Select(service => OfService(service, view.TasksOfService(service.Id).Count(task => WaitsForVolume(view, task))))));
        Gauge("swarmnet.volume.standby.age", "s", "Age of a volume's newest standby copy.", OfStore(view =>
            OfStandbys(view, time.GetUtcNow(), (age, _) => age?.TotalSeconds)));
        Gauge("swarmnet.volume.standby.overdue", null, "1 if a volume's standby copy is missing or too old.", OfStore(view =>
            OfStandbys(view, time.GetUtcNow(), (_, isOverdue) => isOverdue ? 1 : 0)));
        Gauge("swarmnet.volume.lost", "s", "Span of the writes that a failover has given up, until that is dismissed.", OfStore(view =>
            Volumes.Standbys.VolumeLosses.All(view).Select(loss => new Measurement<double>(
                (loss.Until - loss.Since).ToTimeSpan().TotalSeconds,
                new Tag("volume", loss.Name), new Tag("kept_on", loss.NodeName), new Tag("since", $"{loss.Since.ToDateTimeOffset():u}")))));
        Gauge("swarmnet.stack.backup.age", "s", "Age of a stack's last complete backup.", OfStore(view => StackBackups.BackupRecord
            .Ages(view, time.GetUtcNow()).Select(one => new Measurement<double>(one.Age.TotalSeconds, new Tag("stack", one.Stack)))));
        Gauge("swarmnet.node.down", null, "1 for each node that is down.", OfStore(view => view.Nodes.All
            .Where(node => node.Status?.State == NodeState.Down).Select(Wording.Name).Distinct()
            .Select(name => new Measurement<double>(1, new Tag("swarm.node.name", name)))));
        Gauge("swarmnet.managers", null, "Managers by the leader's view of them.", OfStore(view =>
            from state in (Reachability[])[Reachability.Reachable, Reachability.Unreachable]
            select new Measurement<double>(
                view.Nodes.All.Count(node => node.ManagerStatus?.Reachability == state), new Tag("state", Wording.Of(state)))));
        Gauge("swarmnet.floating_address.held", null, "1 if a node holds a floating address.", OfStore(view =>
            OfFloating(view, time.GetUtcNow(), outcome => outcome.Holder is null ? 0 : 1)));
        Gauge("swarmnet.floating_address.problems", null, "Problems of a floating address and its candidates.", OfStore(view =>
            OfFloating(view, time.GetUtcNow(), outcome => outcome.AllTroubles.Count())));
        Gauge("swarmnet.certificate.remaining", "s", "Time until a certificate expires.", () =>
            OfCertificates(certificate(), (_, end) => end - time.GetUtcNow()));
        Gauge("swarmnet.certificate.lifetime", "s", "Time for which a certificate was issued.", () =>
            OfCertificates(certificate(), (start, end) => end - start));
        Gauge("swarmnet.disk.used_ratio", null, "Usage of the state folder's disk, in bytes or inodes.", () => Usage(folder));

        Func<IEnumerable<Measurement<double>>> OfStore(Func<StoreView, IEnumerable<Measurement<double>>> observe) =>
            () => store() is { } view ? observe(view) : [];
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>
    /// A scheduled job stays failed until a later run has completed. Any other job has failed while a slot of its current iteration has
    /// a failed task and no completed one.
    /// </summary>
    public static bool HasFailed(StoreView view, Service service) => !service.IsStopped() && (service.Runs is { } runs
        ? runs.Problem.Length > 0 || runs.Past.LastOrDefault(run => run.State is RunState.Complete or RunState.Failed or RunState.Missed)
            is { State: not RunState.Complete }
        : view.TasksOfService(service.Id).Where(task => task.JobIteration.Index() == service.JobStatus.JobIteration.Index())
            .GroupBy(task => service.Spec.GlobalJob is null ? (task.Slot, "") : (0, task.NodeId), task => task.Status.State)
            .Any(states => states.Any(state => state is TaskState.Failed or TaskState.Rejected) && !states.Contains(TaskState.Complete)));

    public static bool WaitsForVolume(StoreView view, SwarmTask task) =>
        task is { Status.State: TaskState.Pending, DesiredState: <= TaskState.Complete }
        && VolumePlacement.Of(view, task) is { Demand: not VolumeDemand.Preference };

    private static Measurement<double> OfService(Service service, int value) =>
        new(value, new Tag(ServiceMetrics.NameTag, service.Spec.Annotations.Name));

    private static IEnumerable<Measurement<double>> OfStandbys(
        StoreView view, DateTimeOffset now, Func<TimeSpan?, bool, double?> measure) =>
        from service in view.Services.All
        from one in Volumes.Standbys.StandbyReasons.Ages(view, service.Spec, now)
        let value = measure(one.Age, one.IsOverdue)
        where value is not null
        select new Measurement<double>(
            value.Value, new Tag(ServiceMetrics.NameTag, service.Spec.Annotations.Name), new Tag("volume", one.Home.Name));

    private static Measurement<double>[] OfCertificates(NodeCertificate? own, Func<DateTimeOffset, DateTimeOffset, TimeSpan> measure) =>
        own?.Root.Certificates.MaxBy(root => root.NotAfter) is not { } root ? [] :
        [
            new(measure(own.NotBefore, own.NotAfter).TotalSeconds, new Tag("kind", "node")),
            new(measure(root.NotBefore, root.NotAfter).TotalSeconds, new Tag("kind", "root")),
        ];

    private static IEnumerable<Measurement<double>> OfFloating(StoreView view, DateTimeOffset now, Func<FloatingOutcome, int> measure) =>
        FloatingOutcome.All(view, now).Select(outcome => new Measurement<double>(measure(outcome), new Tag("address", outcome.Address)));

    private static Measurement<double>[] Usage(string folder)
    {
        try
        {
            return [new(DiskSpace.Of(folder).UsedPercent / 100)];
        }
        catch (IOException)
        {
            // Like the condition DiskFull, a disk that cannot be measured counts as full.
            return [new(1)];
        }
    }

    private void Gauge(string name, string? unit, string description, Func<IEnumerable<Measurement<double>>> observe) =>
        _meter.CreateObservableGauge(name, observe, unit, description);
}
