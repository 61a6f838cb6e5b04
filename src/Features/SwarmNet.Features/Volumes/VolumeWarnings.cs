using SwarmNet.Features.Volumes.HostPaths;

namespace SwarmNet.Features.Volumes;

/// <summary>Warns before a task can start without its data.</summary>
internal static class VolumeWarnings
{
    /// <summary>For a service that is created, updated or planned.</summary>
    public static IEnumerable<string> Of(StoreView view, ServiceSpec spec) =>
    [
        .. IneffectiveLabels.Of(view, spec),
        .. OfFurtherReplicas(view, spec),
        .. OfExcludedHomes(view, spec),
        .. VolumePolicy.Of(view, spec).Stays ? OfStartFirst(view, spec).Concat(Unprotected(view, spec)).Concat(Ignored(view, spec)) : [],
    ];

    /// <summary>For the named volumes with a service's data that an update no longer mounts.</summary>
    public static IEnumerable<string> OfDropped(StoreView view, ServiceSpec? before, ServiceSpec after)
    {
        // The plan of "swarm up" has asked about these.
        if (before is null || VolumeUse.SharesCopies(after) || !VolumePolicy.Of(view, after).Stays)
        {
            return [];
        }

        var dropped = VolumeUse.NamesOf(before).Except(VolumeUse.NamesOf(new ServiceSpec(before) { Task = after.Task })).ToHashSet();
        var copies = dropped.Count == 0 ? [] : VolumeCopy.Where(view, volume => dropped.Contains(volume.Name))
            .Where(copy => copy.IsWrittenBy(after.Annotations.Name) && !AnchorNames.Matches(copy.Name)).ToList();
        return copies.Count == 0 ? [] : [$"the new tasks start without the data in volume {ListOf(copies)}, which stays there"];
    }

    /// <summary>The data that a chosen policy does not cover. The swarm's label promises nothing to a service without volumes.</summary>
    public static IEnumerable<string> Unprotected(StoreView view, ServiceSpec spec)
    {
        var (policy, uses) = (VolumePolicy.Of(view, spec), VolumeUse.Of(spec));
        if (policy is not { Stays: true, Source: PolicySource.Service or PolicySource.Swarm }
            || (uses.Count == 0 && policy.Source != PolicySource.Service))
        {
            yield break;
        }

        // A single replica stays with its host, unless it fails over. So does any service of "swarm up".
        var binds = HostPathRules.Writable(spec.Task?.Container)
            .Where(mount => !VolumeUse.SharesCopies(spec) && HostPathRules.MayHoldData(mount.Source)).ToList();
        if (binds.Count > 0 && (spec.Replicated?.Replicas > 1 || Standbys.StandbyPolicy.Of(spec) is not null))
        {
            yield return $"the volume policy {policy} does not cover the bind mount at {Targets(binds)}: "
                + "keep that data in a named volume, or constrain the service to its node";
        }

        var keepsAnonymous = SlotVolumeRecords.AreKept(view, spec);
        var untracked = (spec.Task?.Container?.Mounts ?? [])
            .Where(mount => !mount.Readonly && VolumeUse.IsUntracked(mount) && (mount.Source.Length > 0 || !keepsAnonymous)).ToList();
        if (untracked.Count > 0)
        {
            yield return $"the volume policy {policy} does not cover the volume at {Targets(untracked)}, which is anonymous or named after "
                + "a task or node, so the next task may start without that data: mount a named volume at exactly that path";
        }

        if (uses.Count + binds.Count + untracked.Count == 0 && !keepsAnonymous)
        {
            yield return $"the volume policy {policy} protects nothing, because the service has no named local volume: "
                + "mount one where it keeps its data, also if the image declares a VOLUME there";
        }

        var pinned = uses.FindAll(use => use.IsFixed || VolumeCopy.Where(view, volume => volume.IsFixed && volume.Name == use.Name).Any());
        if (policy.Kind == PolicyKind.Follow && pinned.Count > 0)
        {
            yield return $"volume {Wording.List(pinned.Select(use => use.Name))} has driver options and cannot be moved, "
                + "so the volume policy follow acts as stay: use a volume without options, or set the policy to stay";
        }
    }

    /// <summary>For a node that is about to be drained.</summary>
    public static IEnumerable<string> OfDrain(StoreView view, Node node)
    {
        var tasks = view.TasksOfNode(node.Id).Where(task => task.DesiredState <= TaskState.Complete && !task.IsFinished()).ToList();
        var mounted = tasks.SelectMany(VolumeUse.Of).Select(use => use.Name).ToHashSet();

        // Between two attempts, a service that keeps failing has only a task that has ended here, or one without a node.
        var restarting = view.Tasks.All.Where(task => task.IsRunnable() && (task.NodeId.Length == 0 || task.NodeId == node.Id));
        var following = tasks.Concat(restarting)
            .Where(task => view.Services.Get(task.ServiceId) is { } service && VolumePolicy.Of(view, service.Spec).Follows)
            .SelectMany(VolumeUse.Of).Select(use => VolumeCopy.On(node, use.Name)).OfType<VolumeCopy>();
        var idle = VolumeCopy.In(node).ExceptBy(mounted.Concat(VolumeGroup.Of(view, following).Names), copy => copy.Name)
            .Where(copy => KeptVolumes.Protects(view, copy.Volume) || IsOnlyCopy(copy)).ToList();
        return tasks.SelectMany(task => view.Services.Get(task.ServiceId)?.Spec is { Global: null, GlobalJob: null } spec
                ? OfDrain(view, node, task, spec).Concat(Unprotected(view, spec).Select(text => $"{Wording.Name(view, task)}: {text}"))
                : [])
            .Concat(idle.Select(copy => $"volume {copy.Name} stays on {copy.NodeName}, because no task uses it now: "
                + $"to take it along, run `swarm volume move --from {copy.NodeName} {copy.Name} NODE`"));
    }

    /// <summary>Its service may have been removed, and the host may be wiped next.</summary>
    private static bool IsOnlyCopy(VolumeCopy copy) => copy is { IsUsable: true, Stamp: not null, Volume.IsReleased: false };

    private static IEnumerable<string> OfDrain(StoreView view, Node node, SwarmTask task, ServiceSpec spec)
    {
        var (policy, subject, kept) = (VolumePolicy.Of(view, spec), Wording.Name(view, task), KeptVolumes.Of(view, task));
        if (policy is { Stays: true, Follows: false } && AtRisk(view, task, kept) is { Length: > 0 } awaited)
        {
            yield return $"{subject} will wait for volume {awaited}, which stays on {Wording.Name(node)}: "
                + "to run it elsewhere, use `swarm volume move`";
        }

        var loose = VolumeUse.Of(task).ExceptBy(kept.Select(use => use.Name), use => use.Name);
        if (policy.IsDefault && AtRisk(view, task, loose) is { Length: > 0 } left)
        {
            yield return $"{subject} will start on another node without its copy of volume {left}, which stays on {Wording.Name(node)}";
        }
    }

    private static IEnumerable<string> OfStartFirst(StoreView view, ServiceSpec spec)
    {
        if (spec.Replicated is not null && AtRisk(view, new(), VolumeUse.Of(spec)) is { Length: > 0 } names
            && Array.Exists([spec.Update, spec.Rollback], config => config?.Order == UpdateConfig.Types.UpdateOrder.StartFirst))
        {
            yield return $"with the update order start-first, the old and the new task write to volume {names} at the same time: "
                + "use stop-first, or set the volume policy to anywhere to accept that";
        }
    }

    private static IEnumerable<string> OfFurtherReplicas(StoreView view, ServiceSpec spec)
    {
        if (VolumeUse.SharedByReplicas(spec) is null || !VolumePolicy.Of(view, spec).IsDefault || Eligible(view, spec).Count() < 2)
        {
            yield break;
        }

        var last = VolumeUse.Of(spec, VolumeUse.SlotsOf(spec).Last());
        var loose = last.ExceptBy(KeptVolumes.Of(view, spec, last).Select(use => use.Name), use => use.Name);
        if (AtRisk(view, new(), loose) is { Length: > 0 } names)
        {
            yield return $"the replicas have a separate copy of volume {names} on each node, and may start on another node without it: "
                + "put {{.Task.Slot}} into its name to keep each with its own, or set the volume policy to anywhere to accept that";
        }
    }

    /// <summary>Says what becomes of data on a node that the new constraints exclude.</summary>
    private static IEnumerable<string> OfExcludedHomes(StoreView view, ServiceSpec spec)
    {
        if (spec.Task?.Placement is not { Constraints.Count: > 0 })
        {
            yield break;
        }

        bool Excludes(string nodeId) => view.Nodes.Get(nodeId) is { } node && !VolumeCopy.Allows(spec, node);
        var task = new SwarmTask { ServiceId = "id", Slot = 1, Spec = spec.Task, ServiceAnnotations = spec.Annotations };
        if (HostPin.Of(view, spec, task) is { } pin && Excludes(pin.NodeId))
        {
            yield return $"the task will wait, because it has written to {pin.PathList} of {pin.NodeName}, which its constraints exclude: "
                + $"copy the data to its new host, and run `swarm volume release {VolumeRemedies.Quote(pin.Paths[0])} {pin.NodeName}`";
        }

        var homes = KeptVolumes.Of(view, spec, VolumeUse.Of(spec)).Select(use => VolumeCopy.Homes(view, spec, use))
            .Where(copies => copies.Count > 0 && copies.TrueForAll(copy => Excludes(copy.NodeId))).Select(copies => copies[0]);
        foreach (var home in homes.Where(copy => !AnchorNames.Matches(copy.Name)))
        {
            var moves = VolumePolicy.Of(view, spec).Follows && !home.Volume.IsFixed
                && view.Nodes.Get(home.NodeId)!.Description.MovesVolumes;
            yield return $"volume {home.Name} is on {home.NodeName}, which the constraints exclude, "
                + (moves ? "so it moves with the task" : "and it does not move by itself, so the task will wait for it");
        }
    }

    /// <summary>Volumes of the service's names on nodes that it cannot run on. It starts without them.</summary>
    private static IEnumerable<string> Ignored(StoreView view, ServiceSpec spec) =>
        from use in VolumeUse.Of(spec)
        where use.IsAloneIn(spec) && VolumeCopy.Homes(view, spec, use).Count == 0
        from copy in VolumeCopy.Homes(view, null, use with { IsPerSlot = true }).Take(1)
        select $"volume {use.Name} on {copy.NodeName} is not used, because the service's constraints exclude that node: "
            + "if it has this service's data, stop the service and bring it over with `swarm volume move --from`";

    private static string Targets(List<Mount> mounts) => Wording.List(mounts.Select(mount => Wording.Plain(mount.Target)).Distinct());

    private static string ListOf(List<VolumeCopy> copies) => Wording.List(copies.Select(copy => $"{copy.Name} on {copy.NodeName}"));

    // A volume that somebody has created on a server is local wherever a node has made its own.
    private static string AtRisk(StoreView view, SwarmTask task, IEnumerable<VolumeUse> uses) => Wording.List(uses
        .Where(use => use is { IsWritable: true, IsScratch: false }
            && (VolumeCopy.Named(view, use.Name) is not { Count: > 0 } copies || copies.Exists(copy => !copy.Volume.IsRemote)))
        .Select(use => VolumeRouter.NameOf(task, use.Name)));

    // Nodes that are down or drained count, because they come back without an update of the service.
    private static IEnumerable<Node> Eligible(StoreView view, ServiceSpec spec) =>
        view.Nodes.All.Where(node => VolumeCopy.Allows(spec, node));
}
