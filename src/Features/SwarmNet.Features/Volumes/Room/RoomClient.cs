using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Features.Volumes.Room;

/// <summary>The leader's end of <see cref="VolumeRoom"/>.</summary>
internal sealed class RoomClient(ClusterStore store, INodeClient nodes, TimeProvider time)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan s_turnover = TimeSpan.FromSeconds(3);

    /// <summary>Has a node make room for copies of volumes. Returns the bytes that it still lacks; null if a node does not say.</summary>
    public async Task<long?> MakeRoomAsync(
        Node source, IReadOnlyList<string> names, string nodeId, bool isArchive, CancellationToken cancellationToken)
    {
        var missing = await AskAsync(source, names, nodeId, isArchive, cancellationToken);
        var hasStandby = VolumeCopy.In(store.View.Nodes.Get(nodeId))
            .Any(copy => copy.Volume.Stamp is { State: VolumeStamp.Types.State.Standby } stamp && names.Contains(stamp.Name));
        if (missing is null or 0 || !hasStandby)
        {
            return missing;
        }

        // A standby copy that has just been replaced takes its room until the leader has heard of the next one.
        await Task.Delay(s_turnover, time, cancellationToken);
        return await AskAsync(source, names, nodeId, isArchive, cancellationToken);
    }

    private async Task<long?> AskAsync(
        Node source, IReadOnlyList<string> names, string nodeId, bool isArchive, CancellationToken cancellationToken)
    {
        List<ExpectedVolume> volumes = [];
        foreach (var name in names)
        {
            var size = await TransferCalls.Measure.TryAskAsync(nodes, source.Id, name, None.Value, s_timeout, time, cancellationToken);
            if (size is null)
            {
                return null;
            }

            var identity = VolumeCopy.On(source, name)?.Stamp?.Identity ?? "";
            volumes.Add(new(name, identity, Math.Max(size.Bytes, 0)));
        }

        var dispensable = DispensableCopies.On(store.View, nodeId).Select(copy => new DispensableCopy(copy.Name, copy.Volume.Stamp.Id));
        var body = new RoomRequest { Volumes = volumes, Dispensable = [.. dispensable], Archive = isArchive };
        var answer = await TransferCalls.MakeRoom.TryAskAsync(nodes, nodeId, names[0], body, s_timeout, time, cancellationToken);
        return answer is null ? null : Math.Max(answer.Missing, 0);
    }
}
