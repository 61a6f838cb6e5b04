using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Takes a snapshot of volumes for a backup, and keeps it for as long as the request lasts.</summary>
internal static class HoldRoute
{
    private const int MaxFreezeMilliseconds = 60_000;

    public static async Task RunAsync(ApiRequest request, VolumeSnapshots snapshots)
    {
        var body = await request.ReadObjectAsync("HoldRequest");
        var names = body.Strings("Volumes").Union([request["name"]]).ToList();
        var freeze = body.Int64("Freeze");
        if (names.Count > VolumeCatalogService.MaxVolumes || !names.TrueForAll(VolumeUse.IsName)
            || freeze is < 1 or > MaxFreezeMilliseconds)
        {
            throw new ApiException(
                400, $"a hold needs at most {VolumeCatalogService.MaxVolumes} Volumes, and a Freeze of 1 to {MaxFreezeMilliseconds} ms");
        }

        var policy = new StandbyPolicy(TimeSpan.Zero, TimeSpan.FromMilliseconds(freeze), Failover: null);
        var wanted = new SnapshotRequest(names.ConvertAll(name => (name, "")), policy, Stamps.NewId(), SnapshotPurpose.Backup);
        var hold = new SnapshotHold(async snapshot => await request.WriteMessageAsync(
            await request.StartStreamAsync("application/json"),
            json =>
            {
                json.WriteString("ID", wanted.Id);
                json.WriteNumber("Frozen", (long)snapshot.Frozen.TotalMilliseconds);
            }));
        await using var leaving = request.Aborted.Register(() => hold.End("the backup's connection has ended"));
        try
        {
            await snapshots.TakeAsync(wanted, hold, hold.Ended);
        }
        catch (OperationCanceledException) when (!request.Aborted.IsCancellationRequested)
        {
            throw new ApiException(409, $"the snapshot was given up, because {hold.Reason}");
        }
    }
}
