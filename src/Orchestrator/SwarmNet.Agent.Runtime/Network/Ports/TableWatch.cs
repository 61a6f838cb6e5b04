using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network.Ports;

/// <summary>
/// Measures the tables that the clients of published ports fill, on the host and in its tasks, and reports those that are nearly full.
/// The host's connection tracking table has a watch of its own.
/// </summary>
internal sealed class TableWatch : IAsyncDisposable
{
    private const string Source = NetworkProblems.Prefix + "tables";

    // Where the kernel lists a set to count it, the pause is this many times as long as the count took.
    private const int PauseFactor = 50;

    private readonly Meter _meter = new(AgentTelemetry.MeterName);
    private readonly NetworkGate _gate;
    private readonly TaskSandboxes _sandboxes;
    private readonly HostEdge _edge;
    private readonly TimeProvider _time;
    private readonly RefreshLoop _loop;
    private volatile List<Reading> _readings = [];
    private long? _notBefore;

    public TableWatch(NetworkGate gate, TaskSandboxes sandboxes, HostEdge edge, TimeProvider time, ILogger logger)
    {
        (_gate, _sandboxes, _edge, _time) = (gate, sandboxes, edge, time);
        _loop = new RefreshLoop((_, cancellationToken) => CheckAsync(cancellationToken), TimeSpan.Zero, logger, time);
        _meter.CreateObservableGauge("swarmnet.port.table.used_ratio", Measure, null, "How full a kernel table of published ports is.");
    }

    /// <summary>
    /// Measures in the background. It follows the repair passes instead of a timer of its own, because the daemon returns memory only in
    /// the quiet time between them.
    /// </summary>
    public void Refresh() => _loop.Request(Source);

    public async ValueTask DisposeAsync()
    {
        _meter.Dispose();
        await _loop.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Of a service's tasks, the one with the fullest table stands for all.</summary>
    private static List<Reading> ReadFullest(List<SandboxState> served)
    {
        var ofHost = Read(null).Where(reading => reading.Usage.Name != TableUsage.ConnectionTracking);
        var fullestFirst = ofHost.Concat(served.SelectMany(Read)).OrderByDescending(reading => reading.Usage.Share);
        return [.. fullestFirst.DistinctBy(reading => (reading.Service, reading.Usage.Name))];
    }

    private static IEnumerable<Reading> Read(SandboxState? sandbox)
    {
        try
        {
            return TableUsage.Read(sandbox?.Namespace).Where(usage => usage.Count > 0)
                .Select(usage => new Reading(sandbox?.ServiceId, sandbox?.ServiceName ?? "", usage));
        }
        catch (Exception e) when (e is ObjectDisposedException or NetlinkException { Errno: Errno.ENOENT })
        {
            // The task has ended, or a table is being replaced.
            return [];
        }
    }

    private static NodeProblem ProblemOf(Reading reading)
    {
        var problem = new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Port,
            Subject = $"table \"{reading.Usage.Name}\"",
            Text = $"80 % of its {reading.Usage.Capacity} entries are in use, and when it is full, ",
            IsWarning = true,
        };
        if (reading.ServiceId is null)
        {
            problem.Text += "further clients do not stay with one task";
            problem.Remedy = "shorten the services' affinity, or spread the clients over more nodes";
            problem.AffectsAllTasks = true;
        }
        else
        {
            problem.Subject += $" in a task of {reading.Service}";
            problem.Text += "some clients are delayed or get no answer";
            problem.Remedy = "run more tasks of the service, or have its clients reuse their connections";
            problem.ServiceIds.Add(reading.ServiceId);
        }

        return problem;
    }

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        if (_time.GetTimestamp() < _notBefore)
        {
            return;
        }

        List<SandboxState> served = [];
        await _gate.RunAsync(() => served.AddRange(_sandboxes.All.Where(sandbox => sandbox.ReturnPath is not null)), cancellationToken)
            .ConfigureAwait(false);

        var start = _time.GetTimestamp();
        _readings = await OwnThread.RunAsync(() => ReadFullest(served)).ConfigureAwait(false);
        var nearlyFull = _readings.Where(reading => reading.Usage.IsNearlyFull);
        _edge.Problems.Set(Source, nearlyFull.Select(ProblemOf).OrderBy(problem => problem.Subject, StringComparer.Ordinal));
        _notBefore = start + ((_time.GetTimestamp() - start) * PauseFactor);
    }

    private IEnumerable<Measurement<double>> Measure()
    {
        List<Reading> all = _edge.PortKernel.Tracking is { Capacity: > 0 } host ? [new(null, "", host), .. _readings] : _readings;
        return all.Select(reading =>
            new Measurement<double>(reading.Usage.Share, new("table", reading.Usage.Name), new("swarm.service.name", reading.Service)));
    }

    /// <summary>A table of the host has no service.</summary>
    private sealed record Reading(string? ServiceId, string Service, TableUsage Usage);
}
