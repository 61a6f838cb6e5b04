using SwarmNet.Features.Deployments;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.StackBackups;

/// <summary>Finds all data of a stack, and says of each part whether a backup can include it. Pure.</summary>
internal sealed class StackVolumes
{
    private readonly StackState _stack;
    private readonly List<VolumeCopy> _copies = [];

    public StackVolumes(StackState stack)
    {
        _stack = stack;
        var specs = stack.Services.ConvertAll(service => (Service: service, Spec: StackContents.ServedSpec(service)));
        specs.ForEach(one => FindUncovered(one.Service, one.Spec));
        specs.FindAll(one => !IsGlobal(one.Spec)).ForEach(one => FindOfReplicas(one.Service, one.Spec));
        specs.FindAll(one => IsGlobal(one.Spec)).ForEach(one => FindOfGlobal(one.Service, one.Spec));

        // A volume that no task is known to have written may have been imported.
        Unwritten.UnionWith(specs.SelectMany(one => StackMounts.UsesOf(one.Spec)).Select(use => use.Name));
        Unwritten.ExceptWith(_copies.Select(copy => copy.Name));
        _copies.AddRange(VolumeCopy.Where(View, volume => !volume.IsReleased && Unwritten.Contains(volume.Name)));
        foreach (var namesakes in _copies.DistinctBy(copy => (copy.Name, copy.NodeId)).GroupBy(copy => copy.Name))
        {
            Unwritten.Remove(namesakes.Key);
            if (ObstacleOf([.. namesakes]) is { } obstacle)
            {
                Gaps.TryAdd(namesakes.Key, obstacle);
            }
            else if (!Gaps.ContainsKey(namesakes.Key))
            {
                Included.Add(namesakes.Key, namesakes.First());
            }
        }
    }

    public SortedDictionary<string, VolumeCopy> Included { get; } = new(StringComparer.Ordinal);

    /// <summary>Why data cannot be included, by the name under which a user excludes it.</summary>
    public SortedDictionary<string, string> Gaps { get; } = new(StringComparer.Ordinal);

    /// <summary>For each service whose next task would get an empty volume, that volume's target.</summary>
    public Dictionary<string, string> Anonymous { get; } = [];

    /// <summary>The volumes that no task has created yet.</summary>
    public SortedSet<string> Unwritten { get; } = new(StringComparer.Ordinal);

    /// <summary>The paths of hosts and the shared storage that the stack only reads.</summary>
    public SortedSet<string> OnlyRead { get; } = new(StringComparer.Ordinal);

    /// <summary>The longest freeze that the stack's labels accept.</summary>
    public TimeSpan Freeze => _stack.Services.Select(service => service.Spec.Annotations.Labels)
        .Where(labels => KnownLabels.VolumeCopyFreeze.TextIn(labels) is not null).DefaultIfEmpty([])
        .Min(labels => KnownLabels.VolumeCopyFreeze.ReadOrDefault(labels)!.Value);

    private StoreView View => _stack.View;

    private static bool IsGlobal(ServiceSpec spec) => spec.Global is not null || spec.GlobalJob is not null;

    private void FindUncovered(Service service, ServiceSpec spec)
    {
        var name = spec.Annotations.Name;
        foreach (var mount in StackMounts.Of(spec).Where(StackMounts.IsOutside))
        {
            var key = mount.Source.Length > 0 ? mount.Source : $"{name}:{mount.Target}";
            if (mount.Readonly)
            {
                OnlyRead.Add(key);
                continue;
            }

            var kind = mount.Type == Mount.Types.MountType.Bind ? "a path of its host" : "a volume outside the daemon's folder";
            Gaps.TryAdd(key, $"{name} writes to it, and it is {kind}");
        }

        // A job's anonymous volumes end with each run.
        var reported = View.Nodes.All.SelectMany(node => node.AnonymousVolumes).Where(one => one.ServiceId == service.Id);
        var written = SlotVolumeRecords.OfService(View, service.Id)
            .SelectMany(record => SlotVolumeRecords.ForNextTask(View, service, SlotVolumeRecords.SlotOf(record.SlotVolumes))?.Volumes ?? [])
            .Select(one => one.Path);
        var untracked = StackMounts.Of(spec).Where(VolumeUse.IsUntracked).ToLookup(mount => mount.Source.Length > 0, mount => mount.Target);
        var anonymous = service.JobStatus is null && !_stack.IsJob(service)
            ? untracked[false].Concat(reported.Select(one => one.Path)).Concat(written) : [];
        foreach (var target in anonymous.Concat(untracked[true]))
        {
            if (anonymous.Contains(target) && !SlotVolumeRecords.AreKept(View, spec))
            {
                Anonymous.TryAdd(name, target);
            }

            Gaps.TryAdd($"{name}:{target}", "it is an anonymous volume, or is named after its task or node");
        }
    }

    private void FindOfReplicas(Service service, ServiceSpec spec)
    {
        _copies.AddRange(StackMounts.UsesOf(spec).SelectMany(use => VolumeCopy.Homes(View, spec, use)));

        // Replicas that were scaled away, and earlier versions, have left their data.
        _copies.AddRange(VolumeCopy.Where(View, volume => volume.Users.Any(slot => VolumeUse.IsSlotOf(slot, spec.Annotations.Name))));
        _copies.AddRange(MountedBy(service));

        // They are named as gaps, because a restore would not give them to their slots.
        var anonymous = SlotVolumeRecords.VolumesOf(View, service).Select(volume => volume.Name).ToHashSet();
        _copies.RemoveAll(copy => anonymous.Contains(copy.Name));
    }

    private void FindOfGlobal(Service service, ServiceSpec spec)
    {
        foreach (var name in StackMounts.UsesOf(spec).Select(use => use.Name))
        {
            var copies = VolumeCopy.Named(View, name)
                .Where(copy => !copy.Volume.IsReleased && View.Nodes.Get(copy.NodeId) is { } node && VolumeCopy.Allows(spec, node))
                .Concat(MountedBy(service).Where(copy => copy.Name == name)).ToList();
            var homes = _copies.Where(copy => copy.Name == name).Select(copy => copy.NodeId).ToList();
            if (homes.Count == 0)
            {
                _copies.AddRange(copies);
            }
            else if (copies.Exists(copy => !homes.Contains(copy.NodeId)))
            {
                Gaps.TryAdd($"{spec.Annotations.Name}:{name}", "the service is global, and has a volume of its own on other nodes");
            }
        }
    }

    /// <summary>A running task's volume counts even if its node has not reported it yet.</summary>
    private IEnumerable<VolumeCopy> MountedBy(Service service) =>
        from task in View.TasksOfService(service.Id)
        where task.IsRunnable() && task.Status.State is TaskState.Starting or TaskState.Running
        let node = View.Nodes.Get(task.NodeId)
        where node is not null
        from use in VolumeUse.Of(task.Slot > 0 ? task : new SwarmTask(task) { JobIteration = new() })
        where !use.IsFixed
        select VolumeCopy.On(node, use.Name) ?? new(node.Id, Wording.Name(node), new() { Name = use.Name });

    /// <summary>Why a backup cannot read the volume that has these copies; null if it can.</summary>
    public string? ObstacleOf(List<VolumeCopy> copies)
    {
        var copy = copies[0];
        if (copies.Exists(one => one.Volume.IsFixed || one.Volume.IsRemote))
        {
            return "it is a volume outside the daemon's folder";
        }

        if (VolumeMoves.Active(View).Any(one => one.Move.Names.Contains(copy.Name)))
        {
            return "it is being moved, so try again afterwards";
        }

        if (copies.Concat(copy.Rivals(View, isAlone: true)).ToList() is { Count: > 1 } all)
        {
            return $"{Wording.Names(all.Select(one => one.NodeName))} each have a volume of that name";
        }

        if (View.Nodes.Get(copy.NodeId) is not { Status.State: NodeState.Ready } node || VolumeRestore.IsStale(node))
        {
            return $"its node {copy.NodeName} is not ready";
        }

        if (!VolumeMoves.CanCopy(node))
        {
            return $"{copy.NodeName} runs a Docker Engine";
        }

        return copy.IsUsable ? null : $"its copy on {copy.NodeName} is {copy.Status}";
    }
}
