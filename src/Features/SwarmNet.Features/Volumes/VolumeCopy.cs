using SwarmNet.Engine.Volumes;
using SwarmNet.Manager.Scheduler;
using static SwarmNet.Protocol.VolumeStamp.Types;
using OrderAction = SwarmNet.Protocol.VolumeOrder.Types.Action;

namespace SwarmNet.Features.Volumes;

/// <summary>A stored volume with the node that has it. That node may have been removed from the swarm.</summary>
internal sealed record VolumeCopy(string NodeId, string NodeName, NodeVolume Volume)
{
    public string Name => Volume.Name;

    /// <summary>Its stamp, unless it has been renamed and that stamp is for another name.</summary>
    public VolumeStamp? Stamp => Volume.Stamp?.Name == Name ? Volume.Stamp : null;

    /// <summary>Whether a task on its node gets its data.</summary>
    public bool IsUsable => !Volume.IsMissing && !IsReplaced && Stamp?.State is null or State.Current;

    /// <summary>Whether a standby copy is taking its place.</summary>
    public bool IsReplaced => Volume.ReplacedId == Stamp?.Id;

    public bool IsOwned => Volume.Users.Count + Volume.LeftBy.Count > 0;

    /// <summary>Whether a slot of the service has written to it.</summary>
    public bool IsWrittenBy(string service) => Volume.Users.Concat(Volume.LeftBy).Any(slot => VolumeUse.IsSlotOf(slot, service));

    /// <summary>Whether a service has written to it while that had a single replica.</summary>
    public bool IsKeptBy(string service) => Volume.Keepers.Any(slot => VolumeUse.IsSlotOf(slot, service));

    /// <summary>Whether all of its users are other services, which their constraints keep away from this one.</summary>
    public bool IsApartFrom(StoreView view, ServiceSpec spec) => Volume.Users.Count > 0 && Volume.Users.Select(VolumeUse.ServiceOf)
        .Distinct().All(name => name != spec.Annotations.Name && view.Services.FindByName(name) is { } user
            && AreApart(view, spec, user.Spec));

    /// <summary>What the store knows of the copy, in the words of <c>volume ls --cluster</c>.</summary>
    public string Status => Volume switch
    {
        { Stamp.State: State.Arriving } => "arriving",
        { Stamp.State: State.Standby } => "standby",
        { IsReleased: true } => "released",
        { IsMissing: true } => "missing",
        { LeftBy.Count: > 0 } => "left behind",
        _ when Stamp?.State == State.Sealed => "moving",
        _ when !IsUsable => "outdated",
        { Users.Count: 0 } when SetAsideNames.Matches(Name) => "set aside",
        _ => Volume.Users.Count > 0 || Stamp is not null ? "current" : Volume.Stamp is null ? "" : "replaced",
    };

    public static IEnumerable<VolumeCopy> Where(StoreView view, Func<NodeVolume, bool> matches) =>
        view.Nodes.All.Where(node => node.Volumes.Count > 0)
            .SelectMany(node => node.Volumes.Where(matches), (node, volume) => new VolumeCopy(node.Id, Wording.Name(node), volume))
            .Concat(In(view.Cluster).Where(copy => matches(copy.Volume)));

    public static List<VolumeCopy> Named(StoreView view, string name) => [.. Where(view, volume => volume.Name == name)];

    public static VolumeCopy? On(Node node, string name) =>
        node.Volumes.FirstOrDefault(volume => volume.Name == name) is { } found ? new(node.Id, Wording.Name(node), found) : null;

    /// <summary>The copies that a node or the cluster object holds.</summary>
    public static IEnumerable<VolumeCopy> In(Google.Protobuf.IMessage? stored) => stored switch
    {
        Node node => node.Volumes.Select(volume => new VolumeCopy(node.Id, Wording.Name(node), volume)),
        Cluster cluster => cluster.RemovedNodeVolumes
            .SelectMany(node => node.Volumes, (node, volume) => new VolumeCopy(node.NodeId, node.NodeName, volume)),
        _ => [],
    };

    /// <summary>
    /// The copies with a slot's data: the one that it last used, or else the best one of that name. Replicas that mount the same name
    /// have a copy on each node, so a new one among them has no data anywhere. A node cannot offer data to a service whose constraints
    /// exclude it.
    /// </summary>
    public static List<VolumeCopy> Homes(StoreView view, ServiceSpec? spec, VolumeUse use)
    {
        var all = Named(view, use.Name);
        var ranks = all.Where(copy => copy.Volume is { IsReleased: false, IsBlank: false, IsRemote: false })
            .Where(copy => spec is null || copy.IsTrusted(all) || (view.Nodes.Get(copy.NodeId) is { } node && Allows(spec, node)))
            .Where(copy => spec is null || !copy.IsApartFrom(view, spec))
            .GroupBy(copy => copy.RankFor(spec, use, all));
        var allowed = ranks.Where(rank => rank.Key <= HomeRank.LastUsed || use.IsAloneIn(spec));
        return [.. allowed.MinBy(rank => rank.Key) ?? Enumerable.Empty<VolumeCopy>()];
    }

    /// <summary>Whether a service's constraints allow a node.</summary>
    public static bool Allows(ServiceSpec spec, Node node) =>
        Constraint.TryParse(spec.Task?.Placement?.Constraints ?? [], out var constraints, out _) && Constraint.AllMatch(constraints, node);

    /// <summary>Whether constraints keep two services on different nodes, so that their volumes of one name are independent.</summary>
    public static bool AreApart(StoreView view, ServiceSpec one, ServiceSpec other) =>
        !view.Nodes.All.Any(node => Allows(one, node) && Allows(other, node))
        && Array.TrueForAll([one, other], spec => view.Nodes.All.Any(node => Allows(spec, node)));

    /// <summary>Whether a node is a place for a service's new volumes: it is allowed, and has the service's devices.</summary>
    public static bool Suits(ServiceSpec spec, Node node) => Allows(spec, node) && Devices.DevicesFeature.AreOn(node, spec.Task);

    /// <summary>Whether there is more than its node's word for it. Only nodes that have held a volume know its identity.</summary>
    public bool IsTrusted(List<VolumeCopy> namesakes) => IsOwned || Volume.IsTrusted
        || namesakes.Exists(other => (other.IsOwned || other.Volume.IsTrusted) && IsRelatedTo(other));

    public bool IsRelatedTo(VolumeCopy other) =>
        Volume.Stamp is { Identity.Length: > 0 } stamp && stamp.Identity == other.Volume.Stamp?.Identity;

    /// <summary>
    /// The copies that have diverged from this one: other branches of its volume, and, for a slot that has the name to itself,
    /// copies that the swarm made and has forgotten. A node's word for such a copy is enough only if this one is unexpected too.
    /// </summary>
    public List<VolumeCopy> Rivals(StoreView view, bool isAlone)
    {
        var all = Named(view, Name);
        return all.FindAll(other => other.NodeId != NodeId && other is { Stamp: not null, Volume: { IsReleased: false, LeftBy.Count: 0 } }
            && (IsRelatedTo(other) || (isAlone && other is { Volume.IsUnexpected: true, IsOwned: false }
                && (Volume.IsUnexpected || other.IsTrusted(all)))));
    }

    public VolumeOrder? OpenOrder(StoreView view) => view.Nodes.Get(NodeId)?.VolumeOrders.FirstOrDefault(order => order.Volume == Name);

    public VolumeOrder NewOrder(OrderAction action, VolumeStamp? stamp = null) => new()
    {
        Volume = Name,
        ExpectedId = Volume.Stamp?.Id ?? "",
        ExpectedState = Volume.Stamp?.State ?? default,
        Action = action,
        Stamp = stamp,
    };

    /// <summary>Replaces the order for this copy; null withdraws it.</summary>
    public void Order(StoreTransaction transaction, VolumeOrder? order)
    {
        if (transaction.View.Nodes.Get(NodeId)?.Clone() is { } node)
        {
            node.VolumeOrders.Where(open => open.Volume == Name).ToList().ForEach(open => node.VolumeOrders.Remove(open));
            node.VolumeOrders.AddRange(order is null ? [] : [order]);
            transaction.Update(node);
        }
    }

    /// <summary>Stores a change of this copy. The record of a copy that no node of the swarm has goes when nothing needs it.</summary>
    public void Change(StoreTransaction transaction, Action<NodeVolume> change)
    {
        if (transaction.View.Nodes.Get(NodeId)?.Clone() is { } node)
        {
            var volume = node.Volumes.First(one => one.Name == Name);
            change(volume);
            _ = volume is { IsMissing: true, Users.Count: 0 } && node.Volumes.Remove(volume);
            transaction.Update(node);
            return;
        }

        var cluster = transaction.View.Cluster!.Clone();
        var removed = cluster.RemovedNodeVolumes.First(entry => entry.NodeId == NodeId);
        var changed = removed.Volumes.First(volume => volume.Name == Name);
        change(changed);
        if (changed.Users.Count + changed.LeftBy.Count == 0 && !IsRemembered(changed) && removed.Volumes.Remove(changed)
            && removed is { Volumes.Count: 0, HostPaths.Count: 0 })
        {
            cluster.RemovedNodeVolumes.Remove(removed);
        }

        transaction.Update(cluster);
    }

    /// <summary>Whether a removed node's copy stays on record for its stamp, by which it is recognized if the host joins again.</summary>
    public static bool IsRemembered(NodeVolume volume) => volume is { IsMissing: false, IsTrusted: true, Stamp: { } stamp }
        && stamp.Name == volume.Name && (!volume.IsReleased || stamp.State == State.Current);

    private HomeRank RankFor(ServiceSpec? spec, VolumeUse use, List<VolumeCopy> namesakes)
    {
        // The replica that is left after scaling down need not be the first, but the one after `scale 0` is.
        if (spec is not null && use.IsAloneIn(spec) && IsKeptBy(VolumeUse.ServiceOf(use.Slot)))
        {
            return HomeRank.KeptByService;
        }

        return Volume switch
        {
            _ when Volume.Users.Contains(use.Slot) => HomeRank.LastUsed,
            { Keepers.Count: > 0 } when spec is not null => HomeRank.KeptByOther,
            { Users.Count: > 0 } => HomeRank.UsedByOther,
            { LeftBy.Count: > 0 } => HomeRank.LeftBehind,
            _ => Stamp is not null && IsTrusted(namesakes) ? HomeRank.Stamped : HomeRank.Unused,
        };
    }

    /// <summary>How strong a copy's claim is to be a slot's data, strongest first.</summary>
    private enum HomeRank
    {
        KeptByService,
        LastUsed,
        KeptByOther,
        UsedByOther,
        Stamped,
        Unused,
        LeftBehind,
    }
}
