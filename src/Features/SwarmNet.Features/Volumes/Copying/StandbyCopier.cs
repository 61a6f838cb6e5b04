using Google.Protobuf;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Volumes.Room;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>Has a node take a snapshot of a group of volumes, and has another node keep it as their standby copies.</summary>
internal sealed class StandbyCopier(ClusterStore store, INodeClient nodes, SnapshotTransfer transfer, TimeProvider time)
{
    public async Task CopyAsync(StandbyPlan plan, CancellationToken cancellationToken)
    {
        try
        {
            await SendAsync(plan, cancellationToken);
        }
        catch (CopyException failure) when (failure.Fault == CopyFault.NoRoom)
        {
            // This is for the next attempt. Whatever comes of it, this one reports its own failure.
            var full = plan.Attempt.HasSnapshot ? plan.Attempt.TargetId : plan.Source.Id;
            Task making = new RoomClient(store, nodes, time)
                .MakeRoomAsync(plan.Source, plan.Copies.ConvertAll(copy => copy.Name), full, isArchive: false, cancellationToken);
            await making.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task SendAsync(StandbyPlan plan, CancellationToken cancellationToken)
    {
        var (source, attempt, start) = (plan.Source.Id, plan.Attempt, time.GetUtcNow());
        var id = attempt.CopyId;
        var snapshot = await transfer.SnapshotAsync(
            source, plan.Copies.ConvertAll(copy => (copy.Name, copy.Stamp!.Id)), plan.Policy, id, purpose: null, cancellationToken);
        attempt.HasSnapshot = true;
        attempt.FrozenMilliseconds = (uint)Math.Clamp(snapshot.Frozen, 0, uint.MaxValue);
        attempt.FrozenBytes = Math.Max(snapshot.FrozenBytes, 0);
        attempt.Files = Math.Max(snapshot.Files, 0);
        attempt.Method = Enum.GetValues<SnapshotMethod>().FirstOrDefault(one => (int)one == snapshot.Method);
        var waited = Math.Min(Math.Max(snapshot.Waited, 0), (time.GetUtcNow() - start).TotalMilliseconds);
        foreach (var copy in plan.Copies)
        {
            var stamp = plan.StampOf(copy, start.AddMilliseconds(waited)).ToByteArray();
            var like = await VolumeCopier.LikeAsync(nodes, source, copy.Name, snapshot, cancellationToken);
            var receive = new ReceiveTarget(copy.Name, id, Stamp: stamp, Like: like);
            await transfer.RunAsync(new(plan.Source, attempt.TargetId, receive, count => attempt.Bytes += count), cancellationToken);
        }
    }
}
