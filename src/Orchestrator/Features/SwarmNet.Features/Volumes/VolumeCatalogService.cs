using Grpc.Core;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.Volumes;

/// <summary>Stores the volumes that nodes report.</summary>
internal sealed class VolumeCatalogService(ClusterStore store) : VolumeCatalog.VolumeCatalogBase
{
    /// <summary>Most volumes in one report.</summary>
    public const int MaxVolumes = 1000;

    private readonly ReportLimiter _limiter = new(store.Time);

    public override async Task<ReportVolumesResponse> ReportVolumes(ReportVolumesRequest request, ServerCallContext context)
    {
        if (request.Local.Count + request.Remote.Count > MaxVolumes || !request.Local.Concat(request.Remote).All(VolumeUse.IsName))
        {
            throw RpcError.Invalid($"a node reports at most {MaxVolumes} volumes, each with a valid name");
        }

        var nodeId = context.CallerNode();
        await _limiter.WaitAsync(nodeId, context.CancellationToken);
        return await store.UpdateAsync(transaction => Apply(transaction, nodeId, request), context.CancellationToken);
    }

    public static ReportVolumesResponse Apply(StoreTransaction transaction, string nodeId, ReportVolumesRequest report)
    {
        var response = new ReportVolumesResponse { Index = transaction.View.Index };
        if (transaction.View.Nodes.Get(nodeId) is not { } stored)
        {
            return response;
        }

        var node = stored.Clone();
        var remote = report.Remote.ToHashSet();
        var unknown = report.Local.Concat(remote).ToHashSet();
        var mounted = transaction.View.TasksOfNode(nodeId).Where(task => !task.IsFinished() && task.Slot > 0)
            .SelectMany(VolumeUse.Of).Select(use => use.Name).ToHashSet();
        node.Volumes.Clear();
        foreach (var volume in stored.Volumes)
        {
            if (unknown.Remove(volume.Name))
            {
                node.Volumes.Add(remote.Contains(volume.Name)
                    ? new NodeVolume { Name = volume.Name, IsRemote = true }
                    : new NodeVolume(volume) { IsRemote = false });
            }
            else if (volume.Users.Count + volume.LeftBy.Count > 0
                && (report.IsPartial || mounted.Contains(volume.Name) || volume.Index >= report.SeenIndex))
            {
                // Only a list that was made after the volume's last use proves that it is gone.
                node.Volumes.Add(volume);
                response.IsOutdated |= volume.Index >= report.SeenIndex;
            }
        }

        node.Volumes.AddRange(unknown.Order(StringComparer.Ordinal)
            .Select(name => new NodeVolume { Name = name, IsRemote = remote.Contains(name), IsBlank = mounted.Contains(name) }));
        if (!node.Volumes.Equals(stored.Volumes))
        {
            transaction.Update(node);
        }

        return response;
    }
}
