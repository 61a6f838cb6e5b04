using System.Threading.Channels;
using Grpc.Core;
using SwarmNet.Agent.Session;
using SwarmNet.Engine.Volumes;

namespace SwarmNet.Features.Volumes;

/// <summary>Reports this node's named volumes at the start of each session, when one is created or removed, and once a minute.</summary>
internal sealed class VolumeReporter(VolumeStore store, TimeProvider time) : ISessionFeature
{
    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    public void Describe(NodeDescription description) => description.MovesVolumes = true;

    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        var due = Channel.CreateBounded<bool>(1);
        void OnChange(string action, string name) => due.Writer.TryWrite(true);
        store.Happened += OnChange;
        try
        {
            await using var timer = time.CreateTimer(_ => due.Writer.TryWrite(true), null, Polling.Delay(s_period, time), s_period);
            var (catalog, seenIndex) = (new VolumeCatalog.VolumeCatalogClient(control), 0UL);
            do
            {
                try
                {
                    var response = await catalog.ReportVolumesAsync(List(seenIndex), cancellationToken: cancellationToken);
                    seenIndex = response.Index;
                    _ = response.IsOutdated && due.Writer.TryWrite(true);
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException
                    or RpcException { StatusCode: StatusCode.Unavailable })
                {
                    // The managers keep the earlier list until the next report. A full disk must not end the session.
                }

                await Task.Delay(s_pause, time, cancellationToken);
            }
            while (await due.Reader.ReadAsync(cancellationToken));
        }
        finally
        {
            store.Happened -= OnChange;
        }
    }

    private ReportVolumesRequest List(ulong seenIndex)
    {
        var named = store.List().Where(volume => VolumeUse.IsName(volume.Name) && !volume.Labels.ContainsKey("com.docker.volume.anonymous"))
            .ToList();
        var report = new ReportVolumesRequest { SeenIndex = seenIndex, IsPartial = named.Count > VolumeCatalogService.MaxVolumes };
        foreach (var volume in named.Take(VolumeCatalogService.MaxVolumes))
        {
            (VolumeUse.IsRemote(volume.Options) ? report.Remote : report.Local).Add(volume.Name);
        }

        return report;
    }
}
