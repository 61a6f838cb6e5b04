using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Planning;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests;

/// <summary>One service of a simulated swarm, changed through the real control API.</summary>
internal sealed class SimService
{
    private readonly SimCluster _cluster;

    public SimService(SimCluster cluster, ServiceSpec spec)
    {
        _cluster = cluster;
        Id = new ControlApi(cluster.Store) { NewId = () => cluster.NewId("s") }.CreateServiceAsync(spec, CancellationToken.None).GetAwaiter().GetResult().Id;
        cluster.Advance(TimeSpan.FromSeconds(1));
    }

    public string Id { get; }

    public Service Stored => _cluster.View.Services.Get(Id)!;

    public IReadOnlyList<SwarmTask> Tasks => [.. _cluster.View.TasksOfService(Id)];

    public ServiceTaskCounts Counts => ServiceTaskCounts.Of(_cluster.View, Stored);

    public Explanation Why => new Explainer(_cluster.View, _cluster.Now).Of(Stored);

    /// <summary>Updates it, and lets a second pass.</summary>
    public void Update(Action<ServiceSpec> change, Admission? role = null, RollbackMode rollback = RollbackMode.None)
    {
        UpdateAsync(new ControlApi(_cluster.Store) { Admission = role }, change, rollback).GetAwaiter().GetResult();
        _cluster.Advance(TimeSpan.FromSeconds(1));
    }

    public void RollBack(Admission? role = null) => Update(_ => { }, role, RollbackMode.Previous);

    /// <summary>What <c>--dry-run</c> says of an update.</summary>
    public async Task<TaskForecast> ForecastAsync(Action<ServiceSpec> change)
    {
        await using var draft = new SwarmDraft(_cluster.Store);
        await UpdateAsync(draft.Control, change, RollbackMode.None);
        return (await draft.ForecastAsync([Id], CancellationToken.None))[Id];
    }

    private Task<Service> UpdateAsync(ControlApi control, Action<ServiceSpec> change, RollbackMode rollback)
    {
        var spec = Stored.Spec.Clone();
        change(spec);
        return control.UpdateServiceAsync(Id, Stored.Meta.Version.Index, spec, rollback, CancellationToken.None);
    }
}
