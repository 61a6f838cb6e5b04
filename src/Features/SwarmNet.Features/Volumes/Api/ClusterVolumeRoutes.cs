using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>Not Docker's: moving, importing, failing over, releasing and removing volumes, and what a drain would leave behind.</summary>
internal sealed class ClusterVolumeRoutes(Func<ClusterAccess> cluster, AskNode askNode)
{
    public IEnumerable<ApiRoute> All =>
    [
        VolumeCalls.Release.Map((request, copy) => ReleaseAsync(request, copy.Name, copy.Id)),
        VolumeCalls.ReleasePath.Map((request, bound) => bound.Path is ['/', ..]
            ? ReleaseAsync(request, bound.Path, bound.Id)
            : throw new ApiException(400, "the parameter path must be absolute")),
        VolumeCalls.Remove.Map(RemoveAsync),
        VolumeCalls.DrainWarnings.Map((_, node) => Warn(cluster().View, node)),
        VolumeCalls.DrainMoves.Map((_, node) => ShowDrain(node)),
        VolumeCalls.Locate.Map((_, name) => new NodeReference(VolumeMoves.Current(cluster().View, name).NodeId)),
        VolumeCalls.Move.Map(MoveAsync),
        VolumeCalls.ShowMove.Map((_, query) => ShowMove(query)),
        VolumeCalls.Import.Map(ImportAsync),
        VolumeCalls.FailOver.Map(FailOverAsync),
        VolumeCalls.FailBack.Map(FailBackAsync),
        VolumeCalls.ShowFailback.Map((_, query) => ShowFailback(query)),
        VolumeCalls.DismissLoss.Map(DismissLossAsync),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new ClusterVolumeRoutes(api.Cluster, api.AskNode).All;

    private static Node NodeOf(StoreView view, string volume, string node) =>
        ObjectLookup.Node(view, node.Length > 0 ? node : VolumeMoves.Current(view, volume).NodeId);

    private static List<string> Warn(StoreView view, string node) => [.. VolumeWarnings.OfDrain(view, ObjectLookup.Node(view, node))];

    private async Task<Identified> MoveAsync(ApiRequest request, MoveTarget move)
    {
        var (access, id) = (cluster(), Identifiers.New());
        if (ReachPolicy.Refusal(access.View.Cluster?.Spec, ReachLevel.All) is { } refusal)
        {
            throw new ApiException(403, refusal);
        }

        var (source, target) = (NodeOf(access.View, move.Name, move.Node).Id, ObjectLookup.Node(access.View, move.To).Id);
        await RefuseStandaloneUsersAsync(access.View, move.Name, source, target, request.Aborted);
        await VolumeMoves.RequestAsync(access.ControlFor(request), id, move.Name, source, target, request.Aborted);
        return new(id);
    }

    /// <summary>A move stops only tasks, and only the nodes know their other containers.</summary>
    private async Task RefuseStandaloneUsersAsync(StoreView view, string name, string sourceId, string targetId, CancellationToken token)
    {
        if (sourceId == targetId || VolumeCopy.On(view.Nodes.Get(sourceId)!, name) is not { } copy)
        {
            return;
        }

        var group = VolumeGroup.Of(view, [copy]);
        foreach (var node in group.Copies.Select(one => one.NodeId).Append(targetId).Distinct().Select(view.Nodes.Get).OfType<Node>()
            .Where(VolumeMoves.CanCopy))
        {
            var names = group.Copies.Where(one => one.NodeId != targetId && (node.Id == targetId || one.NodeId == node.Id))
                .Select(one => one.Name).ToList();
            await RefuseStandaloneUsersAsync(node.Id, names, $"volume {name} is not moved", token);
        }
    }

    private async Task RefuseStandaloneUsersAsync(string nodeId, List<string> names, string outcome, CancellationToken token)
    {
        if ((await StandaloneContainer.ListAsync(askNode, nodeId, token)).Find(one => one.Volumes.Any(names.Contains)) is { } user)
        {
            var node = NodeAnswer.NameOf(cluster().View, nodeId);
            throw new ApiException(409, $"{outcome}: the container {user.Name} on {node} uses it, so stop that first");
        }
    }

    private VolumeProgress ShowMove(MoveQuery query)
    {
        var (view, id) = (cluster().View, query.Id ?? "");
        var moves = VolumeMoves.All(view).Select(one => one.Move);
        if (moves.FirstOrDefault(one => one.Id == id || one.Id.StartsWith(id + ".", StringComparison.Ordinal)) is { } move)
        {
            return new(move.Bytes, Error: move.Failure);
        }

        // An old copy that is made current on its own node has only an order.
        var (node, name) = (ObjectLookup.Node(view, query.To), query.Name);
        var hasArrived = VolumeCopy.On(node, name) is { IsUsable: true, Volume.IsReleased: false };
        var order = node.VolumeOrders.FirstOrDefault(one => one.Volume == name || one.Stamp?.Name == name);
        var error = hasArrived ? "" : node.Status?.State == NodeState.Down ? $"{NodeAnswer.NameOf(view, node.Id)} is down"
            : order?.Failure ?? "its node was removed, or another move replaced it";
        return new(Done: hasArrived, Error: error);
    }

    private async Task<InstalledCopy> ImportAsync(ApiRequest request, ImportTarget import)
    {
        var (access, name) = (cluster(), import.Name);
        var node = NodeOf(access.View, name, import.Node);
        VolumeImport.Check(access.View, name, node);
        if (import.Id is not { } id)
        {
            return new();
        }

        var installed = await TransferCalls.Install.AskAsync(askNode, node.Id, new(name, id), request.Aborted);
        await VolumeImport.RecordAsync(access.ControlFor(request), name, node.Id);
        return installed;
    }

    private async Task<FailoverAnswer> FailOverAsync(ApiRequest request, string name)
    {
        if (RepeatedFailover.Find(cluster().View, name) is var (lost, current))
        {
            return Describe([lost], current, "nothing more, because it has failed over with its project");
        }

        var (failover, loss) = await Failover.RequestAsync(cluster().ControlFor(request), name, request.Aborted);
        return Describe(failover.Lost, failover.Set.Copies[0], loss);
    }

    private static FailoverAnswer Describe(List<VolumeCopy> lost, VolumeCopy successor, string loss) => new()
    {
        NodeID = successor.NodeId,
        Node = successor.NodeName,
        LostNode = lost[0].NodeName,
        Volumes = lost.ConvertAll(copy => copy.Name),
        Loses = loss,
    };

    private async Task<FailbackAnswer> FailBackAsync(ApiRequest request, string name)
    {
        var (access, id) = (cluster(), Stamps.NewId());
        var planned = Failback.Of(access.View, name);
        foreach (var copies in planned.Current.Concat(planned.Kept).GroupBy(copy => copy.NodeId, copy => copy.Name))
        {
            await RefuseStandaloneUsersAsync(copies.Key, [.. copies], $"volume {name} does not go back", request.Aborted);
        }

        var begun = await StoreCommand.RunAsync(
            access.ControlFor(request), transaction => Failback.Request(transaction, name, id), request.Aborted);
        return new()
        {
            ID = id,
            Node = begun.Kept[0].NodeName,
            KeptNode = begun.Current[0].NodeName,
            Volumes = [.. begun.Current.Select(copy => copy.Name)],
        };
    }

    private VolumeProgress ShowFailback(VolumeWithId query)
    {
        var view = cluster().View;
        if (!VolumeCopy.Where(view, volume => volume.Name == query.Name || volume.Stamp?.Name == query.Name).Any())
        {
            throw new ApiException(404, $"no node has a volume {Wording.Plain(query.Name)}: see `swarm volume ls --cluster`");
        }

        var (isDone, failure) = Failback.Progress(view, query.Name, query.Id);
        return new(Done: isDone, Error: failure);
    }

    private async Task<DismissedLosses> DismissLossAsync(ApiRequest request, string name)
    {
        var names = await StoreCommand.RunAsync(
            cluster().ControlFor(request), transaction => VolumeLosses.Dismiss(transaction, name), request.Aborted);
        return new() { Volumes = [.. names] };
    }

    private async Task ReleaseAsync(ApiRequest request, string volumeOrPath, string node) =>
        await VolumeRelease.ReleaseAsync(cluster().ControlFor(request), volumeOrPath, node, request.Aborted);

    private async Task RemoveAsync(ApiRequest request, RemovalTarget copy)
    {
        var (view, name) = (cluster().View, copy.Name);
        var node = ObjectLookup.Node(view, copy.Id);
        if (copy.Force && node.Description?.MovesVolumes == true && VolumeCopy.On(node, name) is null)
        {
            // As in Docker, force accepts a volume that does not exist. It is asked for, in case the node has not reported it yet.
            try
            {
                await askNode(node.Id, "GET", $"/volumes/{Uri.EscapeDataString(name)}", null, request.Aborted);
            }
            catch (ApiException missing) when (missing.Status == 404)
            {
                return;
            }
        }

        VolumeRelease.CheckRemoval(view, node, name);
        var target = $"/volumes/{Uri.EscapeDataString(name)}?released=1&force={(copy.Force ? 1 : 0)}";
        await askNode(node.Id, "DELETE", target, null, request.Aborted);
    }

    private DrainMoves ShowDrain(string id)
    {
        var view = cluster().View;
        var node = ObjectLookup.Node(view, id);
        var (isMoving, failures) = VolumeReasons.OfDrain(view, node);
        var refused = view.TasksOfNode(node.Id).Where(task => StrandedTasks.Explain(view, task) is not null);
        return new() { Moving = isMoving, Failures = [.. failures], RefusedTasks = [.. refused.Select(task => task.Id)] };
    }
}
