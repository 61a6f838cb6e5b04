using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Manager.Scheduler;
using static SwarmNet.Protocol.VolumeStamp.Types;
using MoveState = SwarmNet.Protocol.VolumeMove.Types.State;
using OrderAction = SwarmNet.Protocol.VolumeOrder.Types.Action;

namespace SwarmNet.Features.Volumes;

/// <summary>One change that brings the store and the stamps on the nodes closer together.</summary>
internal abstract record CopyStep(VolumeCopy Copy)
{
    /// <summary>The copy's node gets an order.</summary>
    public sealed record Order(VolumeCopy Copy, VolumeOrder Value) : CopyStep(Copy);

    /// <summary>The copy is released, and its slots go to the copy that has taken its place.</summary>
    public sealed record Succeed(VolumeCopy Copy, VolumeCopy Heir) : CopyStep(Copy);

    /// <summary>The copy's host has joined again as another node.</summary>
    public sealed record Rejoin(VolumeCopy Copy, VolumeCopy Twin) : CopyStep(Copy);

    /// <summary>The copy's lease changes, and is no fence until its node has confirmed that.</summary>
    public sealed record Lease(VolumeCopy Copy, uint Seconds) : CopyStep(Copy);

    /// <summary>The copy is current again, so its writes are not lost any more.</summary>
    public sealed record Recover(VolumeCopy Copy, VolumeLoss Loss) : CopyStep(Copy);

    /// <summary>A task has been assigned to a node that will not give it its data, and must be placed anew.</summary>
    public sealed record Reassign(VolumeCopy Copy, SwarmTask Task) : CopyStep(Copy);
}

/// <summary>
/// Decides what becomes of the copies of one volume. It relies on stamps rather than on the store's memory, so the same rules finish
/// a move, undo a failed one, adopt the volumes of an earlier release and repair a restored store. Pure, except for random IDs.
/// </summary>
internal sealed class CopyRules(StoreView view, string name)
{
    // With the copies that are arriving or were set aside, which lie under other names.
    private readonly List<VolumeCopy> _all = [.. VolumeCopy.Where(view, volume => volume.Name == name || volume.Stamp?.Name == name)];

    private IEnumerable<VolumeCopy> Named => _all.Where(copy => copy.Name == name);

    /// <summary>Null when nothing is to be done now.</summary>
    public CopyStep? Next() => Named.Select(copy => Rejoined(copy) ?? Succeeded(copy))
        .Concat(_all.Where(TakesOrders).Select(copy => OrderFor(copy) is { } order ? new CopyStep.Order(copy, order) : null))
        .Concat(Named.Select(copy => Misassigned(copy) ?? EarlyReader(copy)))
        .Concat(Named.Select(copy => VolumeLosses.RecoveredBy(view, copy) is { } loss ? new CopyStep.Recover(copy, loss) : null))
        .Concat(Named.Where(IsReported).Select(copy =>
            LeaseRules.Wanted(view, copy) is var seconds && seconds != copy.Volume.LeaseSeconds ? new CopyStep.Lease(copy, seconds) : null))
        .FirstOrDefault(step => step is not null);

    private static VolumeOrder Restamp(VolumeCopy copy, VolumeStamp stamp) => copy.NewOrder(OrderAction.Stamp, stamp);

    /// <summary>An earlier release, which ignores stamps, has run a task on it.</summary>
    private static bool IsBackInUse(VolumeCopy copy) =>
        copy is { Stamp.IsChanged: true, Volume: { IsReleased: false, IsUnexpected: false, Users.Count: > 0 } };

    private bool IsReported(string nodeId) => view.Nodes.Get(nodeId) is { } node && !VolumeRestore.IsStale(node);

    private bool IsReported(VolumeCopy copy) => !copy.Volume.IsMissing && IsReported(copy.NodeId);

    private bool IsReady(VolumeCopy copy) => IsReported(copy) && view.Nodes.Get(copy.NodeId)!.Status?.State == NodeState.Ready;

    private bool TakesOrders(VolumeCopy copy) =>
        IsReported(copy) && Stamps.AreKeptBy(view.Nodes.Get(copy.NodeId)!) && copy.OpenOrder(view) is null;

    private CopyStep.Rejoin? Rejoined(VolumeCopy copy)
    {
        var node = view.Nodes.Get(copy.NodeId);
        return copy.Stamp is { Identity.Length: > 0 } stamp && node?.Status?.State is null or NodeState.Down
            && Named.FirstOrDefault(other => other.Stamp?.Id == stamp.Id && other.Volume.IsUnexpected && IsReady(other)
                && (node is null || other.NodeName == copy.NodeName)) is { } twin
            ? new(copy, twin)
            : null;
    }

    private CopyStep? Succeeded(VolumeCopy copy)
    {
        // A copy that its node reports as current may have been written to, whatever descends from it.
        if (copy.Volume.IsReleased || (copy.IsUsable && IsReported(copy)) || IsBackInUse(copy)
            || copy.OpenOrder(view)?.Stamp?.State == State.Current
            || VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(name)))
        {
            return null;
        }

        var heir = Named.Where(other => copy.Stamp is not null && other.Stamp is { State: not (State.Arriving or State.Standby) } stamp
            && stamp.DescendsFrom(copy.Stamp)).MaxBy(other => other.Stamp!.Generation);

        // After a restore: the copy was given up or replaced by an import, and exactly one other can have taken its place.
        if (heir is null && (copy.Volume.IsMissing || copy.Stamp?.State == State.Released) && !view.Nodes.All.Any(VolumeRestore.IsStale))
        {
            var heirs = Named.Where(other => other is { IsUsable: true, Stamp: not null, Volume: { IsReleased: false, IsTrusted: true } }
                && (other.Volume.IsUnexpected || !copy.IsOwned)).ToList();
            heir = heirs.Count == 1 || !copy.IsOwned ? heirs.FirstOrDefault() : null;
        }

        return heir is null ? null : new CopyStep.Succeed(copy, heir);
    }

    private VolumeOrder? OrderFor(VolumeCopy copy) => copy.Volume.Stamp switch
    {
        { State: State.Arriving } stamp when stamp.Name == name => ForArriving(copy, stamp),
        { State: State.Standby } stamp when stamp.Name == copy.Name => Restamp(copy, Activated(copy, stamp)),
        { State: State.Standby } =>
            StandbySet.IsSurplus(view, copy) || StandbySet.IsOfSetAsideData(view, copy) ? copy.NewOrder(OrderAction.Remove) : null,
        _ when Failback.OrderFor(view, copy, Named) is { } activation => activation,
        _ when copy.Name != name => IsSurplus(copy) ? copy.NewOrder(OrderAction.Remove) : null,
        _ => copy.Stamp switch
        {
            null => ForUnstamped(copy),
            { State: State.Current } when Failback.AwaitsTasks(view, copy) => null,
            { State: State.Current } stamp => copy.Volume.IsReleased || copy.IsReplaced ? Restamp(copy, stamp.In(State.Released)) : null,
            { State: State.Sealed } stamp => ForSealed(copy, stamp),
            var stamp when IsBackInUse(copy) => Restamp(copy, stamp.Revived()),
            _ when IsSurplus(copy) => copy.NewOrder(OrderAction.Remove),
            _ => copy.Volume.IsReleased && Blocked(copy).Any(MayStartEmpty) ? copy.NewOrder(OrderAction.SetAside) : null,
        },
    };

    /// <summary>For a standby copy that got the volume's name, and whose daemon ended before it had written the stamp.</summary>
    private VolumeStamp Activated(VolumeCopy copy, VolumeStamp stamp) =>
        Named.FirstOrDefault(lost => lost.IsReplaced && lost.IsRelatedTo(copy))?.Stamp!.Next(stamp.Id, State.Current)
        ?? new VolumeStamp(stamp) { State = State.Current, CopiedAt = null, Sequence = 0 };

    private VolumeOrder? ForUnstamped(VolumeCopy copy) => copy.Volume switch
    {
        { IsRemote: true } or { Stamp.State: State.Arriving } => null,
        { IsReleased: true } when !copy.Volume.IsIndependent || KeptVolumes.Protects(view, name) =>
            Restamp(copy, Stamps.First(name).In(State.Released)),
        { IsReleased: false } when copy.Volume.IsMoved || KeptVolumes.Protects(view, copy.Volume) => Restamp(copy, Stamps.First(name)),
        _ => null,
    };

    /// <summary>The seal is lifted only when the successor is known never to have been current.</summary>
    private VolumeOrder? ForSealed(VolumeCopy copy, VolumeStamp stamp) =>
        IsCommitted(stamp.SuccessorId) ? Restamp(copy, stamp.In(State.Superseded))
        : MoveOf(stamp.SuccessorId) is { Failure.Length: 0 } ? null
        : copy.Volume.IsReleased ? Restamp(copy, stamp.In(State.Released))
        : MoveOf(stamp.SuccessorId) is not null || IsReported(stamp.SuccessorNodeId)
            || _all.Exists(other => other.Volume.Stamp?.Id == stamp.SuccessorId && IsReady(other)) ? Restamp(copy, stamp.In(State.Current))
        : null;

    private VolumeOrder? ForArriving(VolumeCopy copy, VolumeStamp stamp)
    {
        // A deposed leader may have delivered it a second time.
        var isDuplicate = _all.Exists(other => other.Volume.Stamp is { State: not (State.Arriving or State.Standby) } theirs
            && (theirs.Id == stamp.Id || theirs.Ancestors.Contains(stamp.Id)));
        if (!isDuplicate && IsCommitted(stamp.Id))
        {
            return Restamp(copy, stamp.In(State.Current));
        }

        // Unless the volume is in use again without it, it may be all that is left.
        var isAbandoned = MoveOf(stamp.Id) is not { Failure.Length: 0 }
            && Named.Any(other => other is { IsUsable: true, Volume.IsReleased: false } && other.IsRelatedTo(copy) && IsReady(other));
        return isDuplicate || isAbandoned ? copy.NewOrder(OrderAction.Remove) : null;
    }

    private VolumeMove? MoveOf(string copyId) => VolumeMoves.All(view).FirstOrDefault(one => one.Move.CopyId == copyId).Move;

    /// <summary>Whether the move that makes this ID has passed its point of no return. Any volume of its group can prove that.</summary>
    private bool IsCommitted(string copyId)
    {
        var stamps = view.Nodes.All.SelectMany(
            node => node.Volumes.Select(volume => volume.Stamp).Concat(node.VolumeOrders.Select(order => order.Stamp)));
        return MoveOf(copyId) is { State: MoveState.Activating, Failure.Length: 0 } || stamps.Any(Proves);

        bool Proves(VolumeStamp? stamp) => stamp is { State: not State.Arriving }
            && (stamp.Id == copyId || stamp.Ancestors.Contains(copyId) || (stamp.State == State.Superseded && stamp.SuccessorId == copyId));
    }

    /// <summary>Whether it is an unchanged ancestor of the only current copy, and a later ancestor exists too.</summary>
    private bool IsSurplus(VolumeCopy copy)
    {
        var heads = Named.Where(other => other.IsRelatedTo(copy) && !other.Volume.IsReleased).ToList();
        return heads is [{ IsUsable: true, Stamp: { } head, Volume.IsUnexpected: false } current] && IsReady(current) && IsAncestor(copy)
            && _all.Exists(other => IsAncestor(other) && IsReported(other) && other.Volume.Stamp.Generation > copy.Volume.Stamp.Generation);

        bool IsAncestor(VolumeCopy one) => one is { IsOwned: false, Volume.Stamp: { State: State.Superseded, IsChanged: false } stamp }
            && stamp.Name == name && head.Ancestors.Contains(stamp.Id);
    }

    /// <summary>The tasks that cannot start on the copy's node because they would mount it.</summary>
    private IEnumerable<SwarmTask> Blocked(VolumeCopy copy) => view.TasksOfNode(copy.NodeId).Where(task =>
        task is { DesiredState: <= TaskState.Complete, Status.State: >= TaskState.Assigned and < TaskState.Running }
        && VolumeUse.NamesOf(task).Contains(name));

    private bool MayStartEmpty(SwarmTask task) => view.Services.Get(task.ServiceId)?.Spec is not { } spec
        || KeptVolumes.Of(view, task).Find(use => use.Name == name) is not { } use || VolumeCopy.Homes(view, spec, use).Count == 0;

    private CopyStep? Misassigned(VolumeCopy copy) => !copy.IsUsable && copy.OpenOrder(view) is null
        && Blocked(copy).FirstOrDefault(task => task.IsRunnable() && VolumeUse.Of(task).Count > 0 && task.Slot > 0
            && !(copy.Volume.IsReleased && MayStartEmpty(task))) is { } blocked
        ? new CopyStep.Reassign(copy, blocked)
        : null;

    /// <summary>A reader that has started before the volume's first writer sees nothing. It is restarted beside that writer.</summary>
    private CopyStep.Reassign? EarlyReader(VolumeCopy copy)
    {
        if (copy.Volume.Keepers.Count == 0 || view.Nodes.Get(copy.NodeId) is not { Status.State: NodeState.Ready } home
            || VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(name)))
        {
            return null;
        }

        var readers =
            from service in view.Services.All
            where service.Spec.Replicated is not null && VolumeUse.NamesOf(service.Spec).Contains(name)
            from task in view.TasksOfService(service.Id)
            where task.IsRunnable() && !task.IsFinished() && task.NodeId.Length > 0 && task.NodeId != home.Id
            where KeptVolumes.Of(view, task) is var kept && kept.TrueForAll(use => !use.IsWritable) && kept.Exists(use =>
                use.Name == name && VolumeCopy.Homes(view, service.Spec, use).Contains(copy))
            where !Named.Any(own => own.NodeId == task.NodeId && !own.Volume.IsBlank)
            where new FilterRun(view, task).Passes(GroupFitness.InfoOf(view, home, []))
            select task;
        return readers.FirstOrDefault() is { } reader ? new(copy, reader) : null;
    }
}
