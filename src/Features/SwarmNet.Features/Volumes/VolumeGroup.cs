namespace SwarmNet.Features.Volumes;

/// <summary>A slot that uses a volume of a group.</summary>
/// <param name="Spec">Its service's specification.</param>
/// <param name="Task">Its next task, which has the service's present constraints and mounts.</param>
/// <param name="IsLive">Whether the slot has a task that runs or is meant to.</param>
/// <param name="IsPlaced">Whether that task has a node.</param>
internal sealed record GroupMember(ServiceSpec Spec, SwarmTask Task, bool IsLive, bool IsPlaced);

/// <summary>Copies that must be on one node: a slot needs all of its volumes, and a volume's slots need its node. Pure.</summary>
internal sealed class VolumeGroup
{
    private VolumeGroup(IEnumerable<VolumeCopy> seeds) => Add(seeds);

    public List<VolumeCopy> Copies { get; } = [];

    public List<GroupMember> Members { get; } = [];

    public List<string> Names => [.. Copies.Select(copy => copy.Name).Distinct()];

    public static VolumeGroup Of(StoreView view, IEnumerable<VolumeCopy> seeds)
    {
        var group = new VolumeGroup(seeds);
        var outside = view.Services.All.Where(service => service.Spec is { Global: null, GlobalJob: null })
            .SelectMany(service => SlotsOf(view, service)).ToList();
        for (var done = 0; done < group.Copies.Count; done++)
        {
            var copy = group.Copies[done];
            foreach (var slot in outside.FindAll(slot => slot.Names.Contains(copy.Name)))
            {
                var copies = CopiesOf(view, slot.Member, slot.Placed, copy.NodeId);
                if (copies.Exists(one => (one.NodeId, one.Name) == (copy.NodeId, copy.Name)))
                {
                    outside.Remove(slot);
                    group.Members.Add(slot.Member);
                    group.Add(copies);
                }
            }

            // Slots outlive their services.
            var owners = copy.Volume.Users.Concat(copy.Volume.LeftBy).Where(slot => !IsOfOneOff(view, slot)).ToHashSet();
            group.Add(VolumeCopy.In(view.Nodes.Get(copy.NodeId))
                .Where(other => owners.Overlaps(other.Volume.Users.Concat(other.Volume.LeftBy))
                    && !KeptVolumes.IsLoose(view, other.Volume)));
        }

        return group;
    }

    /// <summary>One-off commands write in slot 0, which only a job has itself. The next one need not mount the same volumes.</summary>
    private static bool IsOfOneOff(StoreView view, string slot) =>
        slot.EndsWith(".0", StringComparison.Ordinal) && view.Services.FindByName(slot[..^2]) is { Spec.ReplicatedJob: null };

    private static IEnumerable<(GroupMember Member, SwarmTask? Placed, List<string> Names)> SlotsOf(StoreView view, Service service)
    {
        var spec = service.Spec;
        if (spec.Task?.Container is not { Mounts.Count: > 0 } && service.PreviousSpec?.Task?.Container is not { Mounts.Count: > 0 }
            && !SlotVolumeRecords.HasAny(view, service))
        {
            yield break;
        }

        var live = view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Complete && !task.IsFinished())
            .ToLookup(task => task.Slot);
        foreach (var number in live.Count > 0 ? live.Select(slot => slot.Key).Order() : VolumeUse.SlotsOf(spec))
        {
            var placed = live[number].FirstOrDefault(task => task.NodeId.Length > 0);
            var next = new SwarmTask
            {
                Id = $"{service.Id}.{number}",
                ServiceId = service.Id,
                ServiceAnnotations = spec.Annotations,
                Slot = number,
                Spec = spec.Task,
                SpecVersion = service.SpecVersion,
                JobIteration = service.JobStatus?.JobIteration,
                Endpoint = new Endpoint { Spec = spec.Endpoint },
                Networks = { live[number].FirstOrDefault()?.Networks ?? [] },
                LogDriver = spec.Task?.LogDriver ?? view.Cluster?.Spec?.TaskDefaults?.LogDriver,
                Status = new TaskStatus { State = TaskState.Pending },
                DesiredState = TaskState.Running,
                SlotVolumes = SlotVolumeRecords.ForNextTask(view, service, new(service.Id, number, "")),
            };
            var uses = Bonds(view, spec, next).Concat(placed is null ? [] : Bonds(view, spec, placed));
            yield return (new(spec, next, live.Contains(number), placed is not null), placed, [.. uses.Select(use => use.Name)]);
        }
    }

    /// <summary>The volumes that go where the slot goes. By default, a copy that is not the only one stays on its node.</summary>
    private static List<VolumeUse> Bonds(StoreView view, ServiceSpec spec, SwarmTask task) =>
        VolumePolicy.Of(view, spec).Stays ? KeptVolumes.Of(view, spec, VolumeUse.Of(task)) : VolumeUse.Of(task);

    /// <summary>The copies that the slot's task has mounted, and the homes of its other volumes.</summary>
    private static List<VolumeCopy> CopiesOf(StoreView view, GroupMember member, SwarmTask? placed, string preferredId)
    {
        var node = placed is null ? null : view.Nodes.Get(placed.NodeId);
        var mounted = node is null ? [] : Bonds(view, member.Spec, placed!).ConvertAll(use => use.Name);
        return
        [
            .. mounted.Select(name => VolumeCopy.On(node!, name)).OfType<VolumeCopy>()
                .Where(copy => copy.Volume is { IsRemote: false, IsReleased: false }),
            .. Bonds(view, member.Spec, member.Task).Where(use => !mounted.Contains(use.Name))
                .SelectMany(use => VolumeCopy.Homes(view, member.Spec, use).OrderBy(copy => copy.NodeId != preferredId).Take(1)),
        ];
    }

    private void Add(IEnumerable<VolumeCopy> copies)
    {
        foreach (var copy in copies.Where(copy => !Copies.Exists(known => (known.NodeId, known.Name) == (copy.NodeId, copy.Name))))
        {
            Copies.Add(copy);
        }
    }
}
