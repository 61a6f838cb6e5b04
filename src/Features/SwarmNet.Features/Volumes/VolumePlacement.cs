using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>What a pending task's volumes demand of its placement.</summary>
internal enum VolumeDemand
{
    /// <summary>The nodes are only preferred.</summary>
    Preference,

    /// <summary>It must run on one of the nodes, if any, during a short wait that ends by itself.</summary>
    Settling,

    /// <summary>It must run where its data is. There is no such node if its volumes are apart.</summary>
    Home,

    /// <summary>It must run where another task is creating one of its volumes.</summary>
    Sibling,

    /// <summary>It must avoid the nodes that would give it an old copy.</summary>
    AvoidOldCopies,

    /// <summary>A volume of its own is being moved.</summary>
    Moving,

    /// <summary>The swarm was restored, and nodes have not said yet which copies they have.</summary>
    Unreported,

    /// <summary>Two copies may each have data that the other lacks.</summary>
    Diverged,

    /// <summary>The copy that it last used is outdated or missing, and no node has reported the one that replaced it.</summary>
    Lost,
}

/// <summary>Where a pending task may run, and why. The scheduler, the reconciler and <c>why</c> all act on this one answer. Pure.</summary>
/// <param name="Demand">The kind of the answer.</param>
/// <param name="NodeIds">The nodes that the task may run on.</param>
internal sealed record VolumePlacement(VolumeDemand Demand, List<string> NodeIds)
{
    /// <summary>For each volume that exists somewhere, the copies with the slot's data.</summary>
    public List<List<VolumeCopy>> Homes { get; private init; } = [];

    /// <summary>The copies that have diverged, are lost, or are to be avoided.</summary>
    public List<VolumeCopy> Copies { get; private init; } = [];

    /// <summary>The nodes whose reports are awaited.</summary>
    public List<Node> Unreported { get; private init; } = [];

    public SwarmTask? Sibling { get; private init; }

    public (Node Source, VolumeMove Move) Move { get; private init; }

    /// <summary>Null if the task's volumes ask for nothing.</summary>
    public static VolumePlacement? Of(StoreView view, SwarmTask task)
    {
        if (task.NodeId.Length > 0 || VolumeUse.Of(task) is not { Count: > 0 } all
            || view.Services.Get(task.ServiceId)?.Spec is not { } spec)
        {
            return null;
        }

        if (view.TasksOfSlot(SlotKey.Of(task)).Any(VolumeRecorder.IsDue))
        {
            return new(VolumeDemand.Settling, []);
        }

        if (VolumeMoves.Active(view).FirstOrDefault(one => all.Exists(use => one.Move.Names.Contains(use.Name))) is ({ }, { }) move)
        {
            return new(VolumeDemand.Moving, []) { Move = move };
        }

        // A task that must stay with some of its volumes does not look for the others.
        var kept = KeptVolumes.Of(view, spec, all);
        var stays = kept.Count > 0;
        var uses = stays ? kept : all;
        if (stays && VolumeCopy.In(view.Cluster).Any(copy => uses.Exists(use => use.Name == copy.Name) && MayBeBack(view, copy)))
        {
            return new(VolumeDemand.Settling, []);
        }

        var found = uses.ConvertAll(use => (Use: use, Copies: stays ? VolumeCopy.Homes(view, spec, use) : Preferred(view, spec, use)));
        var homes = found.Select(one => one.Copies).Where(copies => copies.Count > 0).ToList();
        var placement = (stays ? AfterRestore(view, found.ConvertAll(one => one.Copies)) : null)
            ?? found.Select(one => Doubt(view, spec, one.Use, one.Copies)).FirstOrDefault(doubt => doubt is not null);
        if (placement is null)
        {
            // A copy that no slot uses stops being the home as soon as a writer starts on another one.
            var homeless = found.Where(one => stays && one.Copies.TrueForAll(copy => copy.Volume.Users.Count == 0))
                .Select(one => one.Use).ToList();
            var waits = stays && !homes.TrueForAll(copies => IsOfGlobalService(view, copies));
            placement = WithSibling(view, task, spec, homeless, homes.Count > 0 ? AtHome(view, task, uses[0].Slot, homes, waits) : null);
            placement = AvoidingOldCopies(view, all, kept, placement ?? ForSharers(view, spec, homeless));
        }

        return placement is null ? null : placement with { Homes = homes };
    }

    /// <summary>A further replica is not drawn to the copy of its service's first one, because both would write to it.</summary>
    private static List<VolumeCopy> Preferred(StoreView view, ServiceSpec spec, VolumeUse use) =>
        VolumeCopy.Homes(view, spec, use).FindAll(copy => !copy.IsKeptBy(spec.Annotations.Name) || !VolumePolicy.Of(view, spec).IsDefault);

    /// <summary>A global service makes its volume on each of its nodes. Such copies keep no other task there.</summary>
    private static bool IsOfGlobalService(StoreView view, List<VolumeCopy> homes) =>
        homes.TrueForAll(copy => copy is { IsOwned: false, Stamp: null }) && GlobalUsers.Mount(view, homes[0].Name);

    /// <summary>New volumes are made where the other services that mount them can run too, which saves a move.</summary>
    private static VolumePlacement? ForSharers(StoreView view, ServiceSpec spec, List<VolumeUse> homeless)
    {
        var sharers = view.Services.All.Select(service => service.Spec)
            .Where(other => homeless.Count > 0 && !ReferenceEquals(other, spec))
            .Where(other => other.Task?.Placement is { Constraints.Count: > 0 } || HostAccess.IsAskedBy(other.Task))
            .Where(other => VolumeUse.NamesOf(other).Intersect(homeless.Select(use => use.Name)).Any())
            .Where(other => !VolumeCopy.AreApart(view, spec, other)).ToList();
        var allowed = sharers.Count == 0 ? [] : view.Nodes.All.Where(node => VolumeCopy.Suits(spec, node)).ToList();
        var common = allowed.FindAll(node => sharers.TrueForAll(other => VolumeCopy.Suits(other, node)));
        return common.Count < allowed.Count ? new(VolumeDemand.Preference, common.ConvertAll(node => node.Id)) : null;
    }

    /// <summary>The tasks that have one of these volumes or may be creating it, although no copy is on record.</summary>
    private static IEnumerable<SwarmTask> Siblings(
        StoreView view, SwarmTask task, ServiceSpec spec, List<VolumeUse> uses, bool writersOnly) =>
        from service in view.Services.All
        where service.Spec.Task?.Container?.Mounts.Any(mount =>
            mount.Source.Contains("{{", StringComparison.Ordinal) || uses.Exists(use => use.Name == mount.Source)) == true
        let isOwnSlotOnly = service.Id == task.ServiceId && !VolumeUse.SharesCopies(spec) && !uses.Exists(use => use.IsShared)
        from other in isOwnSlotOnly ? view.TasksOfSlot(SlotKey.Of(task)) : view.TasksOfService(service.Id)
        let node = view.Nodes.Get(other.NodeId)
        where node is not null && !other.IsFinished() && (!other.AreVolumesRecorded || other.DesiredState <= TaskState.Complete)
        let kept = KeptVolumes.Of(view, other)
        from theirs in VolumeUse.Of(other).Select(use => kept.Find(one => one.Name == use.Name) ?? use)
        where (theirs.IsWritable || !writersOnly) && VolumeCopy.On(node, theirs.Name)?.Volume.IsRemote != true
        where uses.Exists(use =>
            use.Name == theirs.Name && (use.Slot == theirs.Slot || (use.IsAloneIn(spec) && theirs.IsAloneIn(service.Spec))))
        where !VolumeCopy.AreApart(view, spec, service.Spec)
        select other;

    /// <summary>
    /// A node that is down is awaited only if no node has confirmed the slot's copies, because a seal would show on those. A
    /// failover would not.
    /// </summary>
    private static VolumePlacement? AfterRestore(StoreView view, List<List<VolumeCopy>> found)
    {
        var stale = view.Nodes.All.Where(VolumeRestore.IsStale).ToList();
        if (stale.Count > 0 && found.TrueForAll(copies => copies.Exists(copy =>
            copy is { IsUsable: true, Volume.IsUnexpected: false } && view.Nodes.Get(copy.NodeId) is { } node && !stale.Contains(node)
            && StandbyPolicy.Of(view, copy) is null)))
        {
            stale.RemoveAll(node => node.Status?.State == NodeState.Down);
        }

        return stale.Count > 0 ? new(VolumeDemand.Unreported, []) { Unreported = stale } : null;
    }

    private static VolumePlacement? Doubt(StoreView view, ServiceSpec spec, VolumeUse use, List<VolumeCopy> homes)
    {
        foreach (var home in homes)
        {
            List<VolumeCopy> copies = [home, .. home.Rivals(view, use.IsAloneIn(spec))];
            if (copies.Count > 1 || !home.IsUsable)
            {
                var isSettling = new CopyRules(view, use.Name).Next() is not null
                    || (home.IsReplaced && FailoverDecision.IsUnderWay(view, home))
                    || copies.Exists(copy =>
                        copy.OpenOrder(view) is { Failure.Length: 0 } && view.Nodes.Get(copy.NodeId)!.Status?.State != NodeState.Down);
                var demand = isSettling ? VolumeDemand.Settling : copies.Count > 1 ? VolumeDemand.Diverged : VolumeDemand.Lost;
                return new(demand, []) { Copies = copies };
            }
        }

        return null;
    }

    private static VolumePlacement AtHome(StoreView view, SwarmTask task, string slot, List<List<VolumeCopy>> homes, bool stays)
    {
        var common = homes.Select(copies => copies.Select(copy => copy.NodeId)).Aggregate((a, b) => a.Intersect(b)).ToList();
        var ids = common.Count > 0 || stays ? common : homes[0].ConvertAll(copy => copy.NodeId);
        var nodes = ids.Select(view.Nodes.Get).OfType<Node>()
            .Where(node => (node.Status?.State != NodeState.Down || OutageGrace.IsRunning(node)) && !node.IsDrained()).ToList();
        if (nodes.Exists(node => IsStopping(view, node, slot)))
        {
            // The old task still writes, and holds ports and reservations. Only a task that is not started yet may join it.
            return new(VolumeDemand.Settling, task.DesiredState == TaskState.Ready ? ids : []);
        }

        // After a failover, nodes are unknown until they reconnect or are marked down.
        var isUnknown = nodes.Exists(node => node.Status?.State != NodeState.Ready);
        return new(isUnknown ? VolumeDemand.Settling : stays ? VolumeDemand.Home : VolumeDemand.Preference, ids);
    }

    /// <summary>A slot that has data elsewhere waits until the sibling's volume is on record, and can be moved.</summary>
    private static VolumePlacement? WithSibling(
        StoreView view, SwarmTask task, ServiceSpec spec, List<VolumeUse> homeless, VolumePlacement? home) =>
        homeless.Count > 0 && Siblings(view, task, spec, homeless, writersOnly: home is not null).FirstOrDefault() is { } sibling
            ? new(VolumeDemand.Sibling, home?.NodeIds.Contains(sibling.NodeId) == false ? [] : [sibling.NodeId]) { Sibling = sibling }
            : home;

    /// <summary>
    /// A node sets a released copy aside for a task only once that has a stamp. A Docker Engine never reports that a copy is gone,
    /// so it is not avoided.
    /// </summary>
    private static VolumePlacement? AvoidingOldCopies(
        StoreView view, List<VolumeUse> uses, List<VolumeUse> kept, VolumePlacement? placement)
    {
        var old = uses.SelectMany(use => VolumeCopy.Named(view, use.Name))
            .Where(copy => copy.Volume.IsReleased ? copy.IsUsable && kept.Exists(use => use.Name == copy.Name) : !copy.IsUsable)
            .Where(copy => view.Nodes.Get(copy.NodeId)?.Description?.MovesVolumes == true).ToList();
        var isRequired = placement is { Demand: not VolumeDemand.Preference };
        var nodes = isRequired ? placement!.NodeIds : [.. view.Nodes.All.Select(node => node.Id)];
        old.RemoveAll(copy => !nodes.Contains(copy.NodeId));
        if (old.Count == 0)
        {
            return placement;
        }

        var others = nodes.Except(old.Select(copy => copy.NodeId)).ToList();
        var preferred =
            others.FindAll(id => placement?.NodeIds.Contains(id) == true && view.Nodes.Get(id) is { } node && Filter.IsReady(node));
        return new(VolumeDemand.AvoidOldCopies, !isRequired && preferred.Count > 0 ? preferred : others) { Copies = old };
    }

    /// <summary>Whether the host of a released copy has joined again, and the store does not know yet that its copy is that one.</summary>
    private static bool MayBeBack(StoreView view, VolumeCopy removed) => removed.Volume.IsReleased && view.Nodes.All.Any(node =>
        Wording.Name(node) == removed.NodeName && VolumeMoves.CanCopy(node) && !VolumeRestore.IsStale(node)
        && (VolumeCopy.On(node, removed.Name) is not { } own || (own.Volume.IsUnexpected && own.Stamp?.Id == removed.Stamp?.Id)));

    // By name, because the service may have been removed and created again.
    private static bool IsStopping(StoreView view, Node node, string slot) => view.TasksOfNode(node.Id).Any(other =>
        other.DesiredState > TaskState.Complete && !other.IsFinished() && other.Status.State >= TaskState.Assigned
        && $"{Wording.ServiceOf(other)}.{other.Slot}" == slot);
}
