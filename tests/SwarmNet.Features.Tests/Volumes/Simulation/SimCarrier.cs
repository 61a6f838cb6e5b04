using SwarmNet.EngineApi;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Room;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes.Simulation;

/// <summary>Plays the nodes for the real <see cref="MovePreparation"/>.</summary>
internal sealed class SimCarrier(SimSwarm swarm, Node source, VolumeMove move, string precopyFailure) : IVolumeCarrier
{
    private readonly SimHost _target = swarm.Host(move.TargetId);

    public long Bytes => 0;

    public bool HasSnapshot => true;

    private int Missing => Math.Max(_target.Disk.Volumes.Count + move.Names.Count - _target.Capacity, 0);

    /// <summary>Prepares the move, and stores the outcome as the mover does.</summary>
    public void Prepare()
    {
        var failure = new MovePreparation(() => swarm.View, source.Id, move, this).RunAsync(default).Exception?.InnerException;
        Assert.That(failure, Is.Null.Or.InstanceOf<ApiException>());
        swarm.Cluster.Commit(transaction =>
        {
            if (failure is MoveRefusedException)
            {
                MoveRefusals.Record(transaction, move.Id, failure.Message);
            }
            else
            {
                Precopies.End(transaction, move.Id, failure?.Message ?? "");
            }
        });
    }

    public Task FetchAsync(ServiceSpec spec, CancellationToken cancellationToken) =>
        _target.LacksImages ? throw new ApiException(424, "No such image") : Task.CompletedTask;

    public Task<long?> MakeRoomAsync(bool isArchive, CancellationToken cancellationToken)
    {
        var dispensable = DispensableCopies.On(swarm.View, move.TargetId);
        foreach (var copy in dispensable.Take(dispensable.Count >= Missing ? Missing : 0))
        {
            var writes = _target.Disk.Volumes.GetValueOrDefault(copy.Name)?.Writes ?? [];
            VolumeOrders.Apply(_target.Disk, copy.NewOrder(VolumeOrder.Types.Action.Remove));
            if (!swarm.Hosts.Exists(host => host.Disk.Volumes.Values.Any(volume => !writes.Except(volume.Writes).Any())))
            {
                throw new VolumeViolation($"{_target.Name} has deleted {copy.Name} for room, and no other copy has its writes");
            }
        }

        return Task.FromResult<long?>(Missing);
    }

    public Task PrecopyAsync(CancellationToken cancellationToken) =>
        precopyFailure.Length > 0 ? throw new ApiException(500, precopyFailure) : Task.CompletedTask;

    public Task<string> StageAsync(string name, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task InstallAsync(string name, string id, VolumeStamp? stamp, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
