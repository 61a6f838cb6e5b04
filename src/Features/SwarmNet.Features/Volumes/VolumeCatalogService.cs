using Grpc.Core;
using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Dispatcher;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes;

/// <summary>Stores the volumes that nodes report, drops the orders that they have carried out, and renews their leases.</summary>
internal sealed class VolumeCatalogService(ClusterStore store, Func<CancellationToken, Task> confirmRead) : VolumeCatalog.VolumeCatalogBase
{
    /// <summary>Most volumes in one report.</summary>
    public const int MaxVolumes = 1000;

    /// <summary>Most anonymous volumes in one report.</summary>
    public const int MaxAnonymous = 100;

    public const int MaxReportBytes = 512 << 10;

    // Each is a write of the cluster object. The next report takes the rest.
    private const int MaxForgotten = 8;

    private readonly ReportLimiter _limiter = new(store.Time);

    public override async Task<ReportVolumesResponse> ReportVolumes(ReportVolumesRequest request, ServerCallContext context)
    {
        if (request.Local.Count + request.Remote.Count > MaxVolumes || !request.Local.Concat(request.Remote).All(VolumeUse.IsName)
            || !request.Stamps.Values.All(Stamps.IsValid) || request.Anonymous.Count > MaxAnonymous
            || request.CalculateSize() > MaxReportBytes)
        {
            throw RpcError.Invalid(
                $"a node reports at most {MaxVolumes} volumes in {MaxReportBytes >> 10} KiB, each with a valid name and stamp");
        }

        var nodeId = context.CallerNode();
        await _limiter.WaitAsync(nodeId, context.CancellationToken);
        return await store.UpdateAsync(transaction => Apply(transaction, nodeId, request), context.CancellationToken);
    }

    public override async Task<ReportHostPathsResponse> ReportHostPaths(ReportHostPathsRequest request, ServerCallContext context)
    {
        if (request.IsExempt.Count > HostPathRules.MaxPaths || !request.IsExempt.Keys.All(HostPathRules.MayHoldData))
        {
            throw RpcError.Invalid($"a node reports at most {HostPathRules.MaxPaths} paths, each absolute");
        }

        var nodeId = context.CallerNode();
        await _limiter.WaitAsync(nodeId, context.CancellationToken);
        return await store.UpdateAsync(
            transaction =>
            {
                HostPathRecords.Report(transaction, nodeId, request);
                return new ReportHostPathsResponse();
            },
            context.CancellationToken);
    }

    public override async Task<VolumeLeases> RenewVolumeLeases(VolumeLeases request, ServerCallContext context)
    {
        var (nodeId, cancellationToken) = (context.CallerNode(), context.CancellationToken);
        try
        {
            // A deposed leader may not know that the node has been declared down.
            await confirmRead(cancellationToken);
        }
        catch (ControlException noQuorum)
        {
            throw RpcError.Unavailable(noQuorum.Message);
        }

        if (LeaseRules.Renew(store.View, nodeId, request, store.Time.GetUtcNow()) is (var granted, null))
        {
            return granted;
        }

        await _limiter.WaitAsync(nodeId, cancellationToken);
        return await store.UpdateAsync(transaction => Renew(transaction, nodeId, request), cancellationToken);
    }

    public static VolumeLeases Renew(StoreTransaction transaction, string nodeId, VolumeLeases enforced)
    {
        var (granted, changed) = LeaseRules.Renew(transaction.View, nodeId, enforced, transaction.Now.ToDateTimeOffset());
        if (changed is not null)
        {
            transaction.Update(changed);
        }

        return granted;
    }

    public static ReportVolumesResponse Apply(StoreTransaction transaction, string nodeId, ReportVolumesRequest report)
    {
        var view = transaction.View;
        var response = new ReportVolumesResponse { Index = view.Index };
        if (view.Nodes.Get(nodeId) is not { } stored)
        {
            return response;
        }

        var node = new Node(stored) { AreVolumesStale = false };
        var (remote, isFixed) = (report.Remote.ToHashSet(), report.Fixed.ToHashSet());
        var listed = report.Local.Concat(remote).ToHashSet();
        var mounted = view.TasksOfNode(nodeId).Where(task => !task.IsFinished() && task.Slot > 0)
            .SelectMany(VolumeUse.Of).Select(use => use.Name).ToHashSet();
        node.Volumes.Clear();
        foreach (var volume in stored.Volumes)
        {
            var isUnlisted = report.IsPartial && !report.Absent.Contains(volume.Name);
            if (listed.Contains(volume.Name))
            {
                node.Volumes.Add(Reported(new NodeVolume(volume), isNew: false));
            }
            else if (volume.Users.Count > 0 && !isUnlisted && (!new VolumeCopy(nodeId, "", volume).IsUsable
                || (stored.AreVolumesStale && (volume.Stamp is not null || KeptVolumes.Protects(view, volume)))))
            {
                // It may have moved to a node that the backup does not know.
                node.Volumes.Add(new NodeVolume(volume) { IsMissing = true });
            }
            else if (isUnlisted && (volume.Stamp?.Name == volume.Name || volume.Users.Count + volume.LeftBy.Count > 0))
            {
                node.Volumes.Add(new NodeVolume(volume) { Contents = VolumeContents.Unknown });
            }
            else if (volume.Users.Count + volume.LeftBy.Count > 0 && (mounted.Contains(volume.Name) || volume.Index >= report.SeenIndex))
            {
                // Only a list that was made after the volume's last use proves that it is gone.
                node.Volumes.Add(volume);
                response.IsOutdated |= volume.Index >= report.SeenIndex;
            }
        }

        node.Volumes.AddRange(listed.Except(stored.Volumes.Select(volume => volume.Name)).Order(StringComparer.Ordinal)
            .Select(name => Reported(new NodeVolume { Name = name, IsBlank = mounted.Contains(name) }, isNew: true)));
        node.VolumeOrders.Clear();
        node.VolumeOrders.AddRange(stored.VolumeOrders.Select(order => Failback.Resumed(order, report)).Where(IsOpen)
            .Select(order => new VolumeOrder(order) { Failure = Failure(order) }));
        node.AnonymousVolumes.Clear();
        node.AnonymousVolumes.AddRange(report.Anonymous.Where(one => view.TasksOfNode(nodeId).Any(task => task.ServiceId == one.ServiceId))
            .Select(one => new AnonymousVolume { ServiceId = one.ServiceId, Path = Wording.Plain(one.Path) })
            .OrderBy(one => one.ServiceId + one.Path, StringComparer.Ordinal));
        if (!node.Equals(stored))
        {
            transaction.Update(node);
        }

        // The host has joined again without these, so there is nothing left to recognize.
        foreach (var gone in VolumeCopy.In(view.Cluster).Where(copy => copy.Volume.IsReleased && copy.NodeName == Wording.Name(node)
            && (copy.Stamp is null || report.Stamps.GetValueOrDefault(copy.Name)?.Id != copy.Stamp.Id)).Take(MaxForgotten))
        {
            gone.Change(transaction, volume => volume.IsMissing = true);
        }

        return response;

        NodeVolume Reported(NodeVolume volume, bool isNew)
        {
            if (remote.Contains(volume.Name))
            {
                return new NodeVolume { Name = volume.Name, IsRemote = true };
            }

            // An old copy has been set aside or deleted, and a new volume has its name.
            if (volume is { IsReleased: true, Stamp: not null } && !report.Stamps.ContainsKey(volume.Name) && Stamps.AreKeptBy(stored))
            {
                volume = new NodeVolume { Name = volume.Name, IsBlank = mounted.Contains(volume.Name) };
            }

            // The task that had not started at the time of the backup may have started since.
            if (volume.IsBlank && stored.AreVolumesStale
                && view.TasksOfNode(nodeId).SelectMany(VolumeUse.Of).Any(use => use.IsWritable && use.Name == volume.Name))
            {
                volume.IsBlank = false;
                volume.IsTrusted = true;
            }

            (volume.IsRemote, volume.IsFixed) = (false, isFixed.Contains(volume.Name));
            volume.Contents = report.Contents.GetValueOrDefault(volume.Name);
            TakeStamp(stored, volume, report.Stamps.GetValueOrDefault(volume.Name), isNew);
            return volume;
        }

        // The list may be older than the order, and then lacks a volume that a task has just created.
        bool IsOpen(VolumeOrder order) => Stamps.AreKeptBy(stored)
            && node.Volumes.Any(volume => volume.Name == order.Volume && !volume.IsMissing && order.Expects(volume.Stamp));

        string Failure(VolumeOrder order) => Wording.Plain(report.FailedOrders.FirstOrDefault(failed =>
            (failed.Volume, failed.ExpectedId, failed.Action) == (order.Volume, order.ExpectedId, order.Action))?.Failure ?? "");
    }

    /// <summary>Compares a reported stamp with what the store has issued.</summary>
    private static void TakeStamp(Node node, NodeVolume volume, VolumeStamp? stamp, bool isNew)
    {
        var (before, isRestored) = (volume.Stamp, node.AreVolumesStale);
        var order =
            node.VolumeOrders.FirstOrDefault(one => stamp is not null && one.Stamp?.Id == stamp.Id && one.Stamp.Name == volume.Name);
        if (order is not null)
        {
            (volume.IsTrusted, volume.IsUnexpected, volume.IsMissing) = (true, false, false);
            volume.IsReleased &= order.ExpectedState != State.Arriving && order.Volume == volume.Name && !order.IsFailback;
        }
        else if (before?.Id != stamp?.Id && (isRestored || isNew || (before is not null && stamp is not null)))
        {
            // What the store knows is about another copy. A node that has gone back to an earlier release merely reports no stamps.
            (volume.IsUnexpected, volume.IsMissing) = (true, false);
            volume.IsReleased = isNew && !isRestored && stamp is { State: State.Released } && stamp.Name == volume.Name;
            volume.IsTrusted |= isRestored;
        }
        else if (isRestored && stamp is { State: not State.Current })
        {
            volume.IsUnexpected = true;
        }

        // A volume that somebody has created in the place of a missing one is not that volume.
        volume.IsMissing &= stamp is null;
        volume.IsBlank &= stamp is null;
        volume.Stamp = stamp;
    }
}
