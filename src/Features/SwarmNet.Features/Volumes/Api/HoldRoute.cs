using SwarmNet.EngineApi.Http;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>Takes a snapshot of volumes for a backup, and keeps it for as long as the request lasts.</summary>
internal sealed class HoldRoute(ApiRequest request, EventWriter<HoldEvent> events, VolumeSnapshots snapshots, TimeProvider time)
{
    private const int MaxFreezeMilliseconds = 60_000;

    private static readonly TimeSpan s_progressPeriod = TimeSpan.FromSeconds(3);

    private readonly TaskCompletionSource<VolumeSnapshot> _taken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task RunAsync(string volume, HoldRequest body)
    {
        var names = body.Volumes.Union([volume]).ToList();
        if (names.Count > VolumeCatalogService.MaxVolumes || !names.TrueForAll(VolumeUse.IsName)
            || body.Freeze is < 1 or > MaxFreezeMilliseconds)
        {
            throw new ApiException(
                400, $"a hold needs at most {VolumeCatalogService.MaxVolumes} Volumes, and a Freeze of 1 to {MaxFreezeMilliseconds} ms");
        }

        var policy = new StandbyPolicy(TimeSpan.Zero, TimeSpan.FromMilliseconds(body.Freeze), Failover: null);
        var wanted = new SnapshotRequest(names.ConvertAll(name => (name, "")), policy, Stamps.NewId(), SnapshotPurpose.Backup);
        var hold = new SnapshotHold(taken => Task.FromResult(_taken.TrySetResult(taken))) { LeaseTime = body.IsWatched ? time : null };
        var holding = HoldAsync(wanted, hold);
        try
        {
            await ReportAsync(wanted, Task.WhenAny(_taken.Task, holding), body.IsWatched ? s_progressPeriod : Timeout.InfiniteTimeSpan);
            await holding;
        }
        catch (ApiException failure) when (events.HasStarted)
        {
            await events.SendAsync(new() { Error = failure.Message, Status = failure.Status });
        }
        finally
        {
            hold.End("the backup's connection has ended");
            await holding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task HoldAsync(SnapshotRequest wanted, SnapshotHold hold)
    {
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

    private async Task ReportAsync(SnapshotRequest wanted, Task taking, TimeSpan period)
    {
        while (await Task.WhenAny(taking, Task.Delay(period, time)) != taking)
        {
            await events.SendAsync(new() { Files = wanted.Volumes.Sum(volume => snapshots.FilesOf(volume.Name)) });
        }

        if (_taken.Task.IsCompleted)
        {
            await events.SendAsync(new() { ID = wanted.Id, Frozen = (long)(await _taken.Task).Frozen.TotalMilliseconds });
        }
    }
}
