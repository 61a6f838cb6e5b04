using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Volumes.HostPaths;

namespace SwarmNet.Features.Volumes;

/// <summary>What <c>why</c> and a drain say about volumes. Pure.</summary>
internal static class VolumeReasons
{
    public static IEnumerable<Reason> Of(StoreView view, Service service)
    {
        var (spec, name) = (service.Spec, service.Spec.Annotations.Name);
        IEnumerable<Reason> unprotected =
            [.. VolumeWarnings.Unprotected(view, spec).Select(text => new Reason(name, text) { IsNote = true })];
        if (spec.Task?.Container is not { Mounts.Count: > 0 } && !SlotVolumeRecords.HasAny(view, service))
        {
            return unprotected;
        }

        var live = view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Complete && !task.IsFinished()).ToList();
        return
        [
            .. LeftData.Explain(view, service),
            .. live.Where(task => task.Status.State == TaskState.Pending).Select(task => OfShortWait(view, spec, task)).OfType<Reason>(),
            .. live.Where(task => task.NodeId.Length > 0).SelectMany(task => Diverged(view, spec, task).Concat(Blank(view, spec, task))),
            .. live.SelectMany(task => Precopying(view, task)),
            .. live.Select(task => StrandedTasks.Explain(view, task)).OfType<Reason>(),
            .. Separate(view, live),
            .. unprotected,
        ];
    }

    /// <summary>Why a pending task waits for its volumes; nothing if it does not.</summary>
    public static List<Reason> OfWait(StoreView view, string subject, SwarmTask task, PlacementReasons rules, DateTimeOffset now)
    {
        if (VolumePlacement.Of(view, task) is not { } placement || VolumeRouter.ErrorOf(view, task, placement) is not { Length: > 0 } error)
        {
            return task.NodeId.Length == 0 && HostPin.Of(view, task) is { } pin ? pin.Explain(view, subject, task, rules) : [];
        }

        var spec = view.Services.Get(task.ServiceId)!.Spec;
        var refusals = rules.Of(subject, task, placement.NodeIds.Select(view.Nodes.Get).OfType<Node>());
        var policy = VolumePolicy.Of(view, spec);
        var cause = policy.Source switch
        {
            _ when placement.Demand is not (VolumeDemand.Home or VolumeDemand.Sibling) => "",
            _ when DeadHosts.HasDefaultPolicy(view, spec) => ", because it would start without its data elsewhere",
            PolicySource.Neighbour => $", because it shares a volume with a service whose volume policy is {policy}",
            _ => $", because its volume policy is {policy}",
        };
        var decision = Standbys.FailoverDecision.For(view, placement, now);
        return
        [
            new(subject, $"is {error}{cause}", VolumeRemedies.Of(view, task, placement, decision?.Failover)),
            .. Failures(view, task, placement).Select(text => new Reason(subject, text)),
            .. decision is null ? [] : Standbys.StandbyReasons.OfWait(view, subject, task, decision, now),
            .. refusals,
        ];
    }

    /// <summary>Whether <c>follow</c> is still taking volumes off a drained node, and for which tasks it has failed.</summary>
    public static (bool IsMoving, List<string> Failures) OfDrain(StoreView view, Node node)
    {
        var (isMoving, failures) = (node.VolumeMoves.Any(move => move.Failure.Length == 0), new List<string>());
        foreach (var task in view.TasksOfNode(node.Id).Where(task => Precopies.Keeps(view, task)))
        {
            if (StrandedTasks.Explain(view, task) is { } refusal)
            {
                failures.Add($"{refusal.Subject}: {refusal.Text}");
            }
            else
            {
                isMoving = true;
            }
        }

        foreach (var task in view.TasksOfNode("").Where(task => task.DesiredState <= TaskState.Complete && !task.IsFinished()))
        {
            if (HostPin.Of(view, task) is { } pin && pin.NodeId == node.Id
                && VolumePolicy.Of(view, view.Services.Get(task.ServiceId)!.Spec).Follows)
            {
                failures.Add($"{Wording.Name(view, task)}: {pin.Error}");
                continue;
            }

            if (VolumePlacement.Of(view, task) is not { Demand: not (VolumeDemand.Moving or VolumeDemand.Preference) } placement
                || !placement.Homes.Exists(copies => copies[0].NodeId == node.Id)
                || !VolumePolicy.Of(view, view.Services.Get(task.ServiceId)!.Spec).Follows || KeptVolumes.Of(view, task).Count == 0)
            {
                continue;
            }

            var causes = Failures(view, task, placement).ToList();
            if (causes.Count == 0
                && (placement.Demand == VolumeDemand.Settling || VolumeRouter.PlanOf(view, task, placement) is FollowPlan.Move))
            {
                isMoving = true;
            }
            else
            {
                failures.Add($"{Wording.Name(view, task)}: {causes.FirstOrDefault() ?? VolumeRouter.ErrorOf(view, task, placement)}");
            }
        }

        return (isMoving, failures);
    }

    /// <summary>A wait that ends by itself gives the task no error, but its service is down meanwhile.</summary>
    private static Reason? OfShortWait(StoreView view, ServiceSpec spec, SwarmTask task)
    {
        var placement = VolumePlacement.Of(view, task);
        if (VolumeRouter.MessageOf(view, task, placement) is { } move)
        {
            return new(Wording.Name(view, task), move);
        }

        if (placement?.Demand != VolumeDemand.Settling)
        {
            return null;
        }

        var homes = VolumeUse.Of(task).SelectMany(use => VolumeCopy.Homes(view, spec, use));
        if (homes.FirstOrDefault(home => view.Nodes.Get(home.NodeId)?.Status?.State == NodeState.Down) is not { } away)
        {
            return null;
        }

        return new(
            Wording.Name(view, task),
            $"is held back for a moment, because volume {VolumeRouter.NameOf(task, away.Name)} is on {away.NodeName}, which is down");
    }

    private static IEnumerable<string> Failures(StoreView view, SwarmTask task, VolumePlacement placement) => VolumeMoves.All(view)
        .Where(one => one.Move.Failure.Length > 0
            && placement.Homes.Exists(copies => copies.Exists(copy => copy.NodeId == one.Source.Id && one.Move.Names.Contains(copy.Name))))
        .Select(one => $"the last move to {Wording.NodeName(view, one.Move.TargetId)} failed: {one.Move.Failure}")
        .Concat(VolumeRouter.PlanOf(view, task, placement) is FollowPlan.Blocked blocked
            ? [$"its data cannot follow it: {blocked.Obstacle}"] : []);

    private static IEnumerable<Reason> Precopying(StoreView view, SwarmTask task)
    {
        if (Precopies.Of(view.Nodes.Get(task.NodeId), VolumeUse.NamesOf(task)) is { } move)
        {
            var text = $"runs on while volume {Wording.List(move.Names.Select(name => VolumeRouter.NameOf(task, name)))} "
                + $"is copied to {Wording.NodeName(view, move.TargetId)}: {Wording.Bytes(move.Bytes)} copied";
            yield return new(Wording.Name(view, task), text) { IsNote = true };
        }
    }

    /// <summary>A reader that started before the volume's first writer may be on another node.</summary>
    private static IEnumerable<Reason> Blank(StoreView view, ServiceSpec spec, SwarmTask task) =>
        from use in KeptVolumes.Of(view, task)
        where !use.IsWritable && view.Nodes.Get(task.NodeId) is { } node && VolumeCopy.On(node, use.Name)?.Volume.IsBlank == true
        from home in VolumeCopy.Homes(view, spec, use).Where(copy => copy.IsOwned).Take(1)
        select new Reason(
            Wording.Name(view, task),
            $"reads an empty volume {use.Name}, whose data is on {home.NodeName}",
            $"restart it ({Wording.Update(task, "--force")})");

    /// <summary>Names the other services that mount a volume of the same name, and have another copy of it.</summary>
    private static IEnumerable<Reason> Separate(StoreView view, List<SwarmTask> live) =>
        from task in live
        from use in VolumeUse.Of(task)
        where !use.IsPerSlot && view.Nodes.Get(task.NodeId) is { } node
            && VolumeCopy.On(node, use.Name)?.Volume.IsRemote != true
        group task by use.Name into volume
        let others = UsersElsewhere(view, volume.Key, [.. volume])
        let nodes = Wording.List(volume.Select(task => Wording.NodeName(view, task.NodeId)).Distinct())
        where others.Count > 0
        select new Reason(
            Wording.ServiceOf(volume.First()),
            $"has its own copy of volume {volume.Key} on {nodes}, which is separate from that of {Wording.List(others)}")
        {
            IsNote = true,
        };

    private static List<string> UsersElsewhere(StoreView view, string name, List<SwarmTask> own) =>
    [
        .. (from service in view.Services.All
            where service.Id != own[0].ServiceId && VolumeUse.NamesOf(service.Spec).Contains(name)
            let placed = view.TasksOfService(service.Id).Where(task => task.IsRunnable() && !task.IsFinished() && task.NodeId.Length > 0)
            where !placed.Any(task => own.Exists(one => one.NodeId == task.NodeId))
            from task in placed
            select $"{service.Spec.Annotations.Name} on {Wording.NodeName(view, task.NodeId)}").Distinct(),
    ];

    /// <summary>A task is not stopped when another copy turns up, but its next one will wait.</summary>
    private static IEnumerable<Reason> Diverged(StoreView view, ServiceSpec spec, SwarmTask task) =>
        from use in VolumeUse.Of(task)
        let own = view.Nodes.Get(task.NodeId) is { } node ? VolumeCopy.On(node, use.Name) : null
        let rivals = own?.Rivals(view, use.IsAloneIn(spec)) ?? []
        where rivals.Count > 0
        select new Reason(
            Wording.Name(view, task),
            $"uses volume {use.Name} on {own.NodeName}, which has diverged from the copy on "
                + $"{Wording.List(rivals.Select(copy => copy.NodeName))}",
            VolumeRemedies.ForDiverged(view, [.. rivals, own]));
}
