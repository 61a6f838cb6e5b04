using System.Text;
using SwarmNet.Agent.Executor;
using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Scheduler;
using Evidence = SwarmNet.Protocol.NodeOutage.Types.Evidence;

namespace SwarmNet.Features.Volumes;

/// <summary>Decides when a task with the default policy stops waiting for a host that is down. Its volumes stay there. Pure.</summary>
internal static class DeadHosts
{
    // A host that has lost its power looks dead while it boots.
    private static readonly TimeSpan s_bootTime = TimeSpan.FromMinutes(1);

    /// <summary>The write that lets a waiting task start elsewhere; null while it must wait.</summary>
    public static Action<StoreTransaction>? GoOn(StoreView view, SwarmTask task, VolumePlacement placement, DateTimeOffset now)
    {
        if (placement is not { Demand: VolumeDemand.Home, NodeIds: [var nodeId] }
            || view.Nodes.Get(nodeId) is { Status.State: not NodeState.Down }
            || view.Services.Get(task.ServiceId) is not { } service || !HasDefaultPolicy(view, service.Spec))
        {
            return null;
        }

        var isReplaceable = IsInterchangeable(view, service, task) && HasServingPeer(view, task) && IsDead(view.Nodes.Get(nodeId), now);
        var homes = placement.Homes.ConvertAll(copies => copies[0]);
        if (!isReplaceable && !homes.TrueForAll(copy => MayBeUnchanged(task, copy)))
        {
            return null;
        }

        var group = VolumeGroup.Of(view, homes);
        if (!CanRunElsewhere(view, group))
        {
            return null;
        }

        if (isReplaceable)
        {
            return transaction => SlotVolumeRecords.StartAnew(transaction, task);
        }

        return IsUnchanged(view, group) ? transaction => group.Copies.ForEach(copy => ReleaseUnchanged(transaction, copy)) : null;
    }

    /// <summary>Whether all of a replica's data is in its image's volumes, and nothing tells it from the other replicas.</summary>
    public static bool IsInterchangeable(StoreView view, Service service, SwarmTask task)
    {
        var anonymous = VolumeUse.AnonymousDataOf(task).Select(volume => volume.Name).ToHashSet();
        if (anonymous.Count == 0 || HostPin.Of(view, task) is not null
            || !KeptVolumes.Of(view, task).TrueForAll(use => use.Origin == MountOrigin.Image && anonymous.Contains(use.Name)))
        {
            return false;
        }

        return !MayHaveDatabase(view, service, task) && !HasLastingName(service, task) && !UsesItsSlot(view, task.Spec);
    }

    /// <summary><c>swarm up</c> spells its default out as the label <c>follow</c>.</summary>
    public static bool HasDefaultPolicy(StoreView view, ServiceSpec spec) => VolumePolicy.Of(view, spec) is var policy && (policy.IsDefault
        || (policy.Kind == PolicyKind.Follow && KnownLabels.ProjectGroup.TextIn(spec.Annotations.Labels) is not null
            && KnownLabels.VolumeCopyEvery.TextIn(spec.Annotations.Labels) is null));

    private static bool MayHaveDatabase(StoreView view, Service service, SwarmTask task) =>
        VolumeUse.AnonymousDataOf(task).Any(volume => volume.Contents == VolumeContents.Unknown)
        || SlotVolumeRecords.OfService(view, service.Id).SelectMany(record => record.SlotVolumes.Volumes)
            .Any(volume => volume.Contents == VolumeContents.Database);

    private static bool HasLastingName(Service service, SwarmTask task) => IdentityRules.IsRecorded(service) || HostNetwork.IsOf(task)
        || (task.Spec.Container.Hostname is { Length: > 0 } name && !name.Contains(".Task.ID", StringComparison.Ordinal));

    /// <summary>A task's name has its slot in it too.</summary>
    private static bool UsesItsSlot(StoreView view, TaskSpec spec)
    {
        var secrets = spec.Container.Secrets.Select(one => view.Secrets.Get(one.SecretId)?.Spec).Where(one => one?.Templating is not null);
        var configs = spec.Container.Configs.Select(one => view.Configs.Get(one.ConfigId)?.Spec).Where(one => one?.Templating is not null);
        return secrets.Select(one => one!.Data).Concat(configs.Select(one => one!.Data)).Select(data => data.ToString(Encoding.UTF8))
            .Append(spec.Container.ToString())
            .Any(text => text.Contains(".Task.Slot", StringComparison.Ordinal) || text.Contains(".Task.Name", StringComparison.Ordinal));
    }

    private static bool HasServingPeer(StoreView view, SwarmTask task) => view.TasksOfService(task.ServiceId)
        .Any(other => other.Slot != task.Slot && Precopies.IsServing(other) && VolumeMoves.IsReady(view, other.NodeId));

    /// <summary>A host that was shut down in good order, or that still answers, is expected back.</summary>
    private static bool IsDead(Node? node, DateTimeOffset now)
    {
        if (node is not { Outages: [.., { UpAt: null } outage] })
        {
            return node is null;
        }

        var isExpected = outage.Evidence is Evidence.ShutDown or Evidence.HostAnswers or Evidence.GossipAlive;
        return now - outage.DownAt.ToDateTimeOffset() >= (isExpected ? Standbys.Failover.RebootTime : s_bootTime);
    }

    private static bool CanRunElsewhere(StoreView view, VolumeGroup group)
    {
        var tasks = group.Members.Where(member => member.IsLive).Select(member => member.Task).ToList();
        var filters = tasks.ConvertAll(task => new FilterRun(view, task));
        return tasks.TrueForAll(task => HostPin.Of(view, task) is null)
            && view.Nodes.All.Select(node => GroupFitness.InfoOf(view, node, [])).Any(node => filters.TrueForAll(one => one.Passes(node)));
    }

    private static bool MayBeUnchanged(SwarmTask task, VolumeCopy copy) =>
        VolumeUse.Of(task).Exists(use => use.Name == copy.Name && !use.RoleWith(copy.Volume.Contents).IsData);

    private static bool IsUnchanged(StoreView view, VolumeGroup group) =>
        group.Members.TrueForAll(member => HasDefaultPolicy(view, member.Spec))
        && group.Copies.TrueForAll(copy => view.Nodes.Get(copy.NodeId) is null or { Status.State: NodeState.Down }
            && group.Members.Exists(member => MayBeUnchanged(member.Task, copy)));

    private static void ReleaseUnchanged(StoreTransaction transaction, VolumeCopy copy)
    {
        VolumeMoves.Abandon(transaction, copy);
        copy.Change(transaction, volume =>
        {
            VolumeRelease.Release(volume);
            volume.WasReleasedUnchanged = true;
        });
    }
}
