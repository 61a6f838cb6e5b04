using System.Globalization;
using System.Text.RegularExpressions;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Features.Volumes;

/// <summary>A local volume that a slot mounts, whichever node it runs on: a named one, or an anonymous one with data.</summary>
/// <param name="Name">The volume, with its template expanded.</param>
/// <param name="Slot">The slot, such as <c>db.1</c>.</param>
/// <param name="IsWritable">Whether the slot's tasks can change it.</param>
/// <param name="IsPerSlot">Whether other slots of the service get other volumes.</param>
internal sealed partial record VolumeUse(string Name, string Slot, bool IsWritable, bool IsPerSlot)
{
    /// <summary>The most tasks that a service can have.</summary>
    public const ulong MaxServiceTasks = 100_000;

    /// <summary>Its path in the container.</summary>
    public string Target { get; private init; } = "";

    public MountOrigin Origin { get; private init; }

    /// <summary>Whether it holds no data, whatever is written to it.</summary>
    public bool IsScratch => RoleWith(VolumeContents.Unknown) == MountRole.Scratch;

    /// <summary>Whether the mount has options with which the volume cannot be copied.</summary>
    public bool IsFixed { get; private init; }

    /// <summary>Whether all of the service's replicas use the one copy that another service writes to.</summary>
    public bool IsShared { get; init; }

    /// <summary>A quick test that rules most tasks out: false if the task has neither a volume nor a bind mount.</summary>
    public static bool MayHaveAny(SwarmTask task) => task.Spec?.Container is { Mounts.Count: > 0 } || task.HasSlotVolumes();

    /// <summary>The volumes of a task. Those of global tasks, and those named after a node or task, belong to no slot.</summary>
    public static List<VolumeUse> Of(SwarmTask task)
    {
        List<VolumeUse> uses = [];
        foreach (var mount in task.Slot > 0 || task.JobIteration is not null ? task.Spec?.Container?.Mounts ?? [] : [])
        {
            if (IsLocal(mount) && SourceOf(mount, task, task.Slot) is var name && IsName(name))
            {
                var isPerSlot = name != Expand(mount, task, "a", task.Slot + 1);
                uses.Add(new(name, SlotOf(task), !mount.Readonly, isPerSlot)
                {
                    Target = mount.Target,
                    Origin = MountRules.OriginOf(task.ServiceAnnotations, mount),
                    IsFixed = mount.VolumeOptions?.DriverConfig is { } driver && PreventCopying(driver.Options),
                });
            }
        }

        foreach (var volume in task.Slot > 0 && task.HasSlotVolumes() ? AnonymousDataOf(task) : [])
        {
            uses.Add(new(volume.Name, SlotOf(task), IsWritable: true, IsPerSlot: true)
            {
                Target = volume.Path,
                Origin = MountRules.OriginOf(task.Spec?.Container, volume),
            });
        }

        return uses;
    }

    /// <summary>The anonymous volumes of a task that hold data, also if it is global.</summary>
    public static IEnumerable<SlotVolume> AnonymousDataOf(SwarmTask task) =>
        (task.SlotVolumes?.Volumes ?? []).Where(volume => MountRules.Classify(task.Spec?.Container, volume).IsData);

    /// <summary>The volumes of a service's first slot.</summary>
    public static List<VolumeUse> Of(ServiceSpec spec) => Of(spec, 1);

    public static List<VolumeUse> Of(ServiceSpec spec, ulong slot) =>
        Of(new SwarmTask { ServiceId = "id", Slot = slot, Spec = spec.Task, ServiceAnnotations = spec.Annotations });

    /// <summary>The numbers of a service's slots. One that is scaled to 0 has the first.</summary>
    public static IEnumerable<ulong> SlotsOf(ServiceSpec spec) =>
        Enumerable.Sequence(1UL, Math.Clamp(spec.Replicated?.Replicas ?? 1, 1, MaxServiceTasks), 1UL);

    /// <summary>The local volumes that a task mounts by their names, also if it is global.</summary>
    public static List<string> NamesOf(SwarmTask task) => [.. (task.Spec?.Container?.Mounts ?? []).Where(IsLocal)
        .Select(mount => Expand(mount, task, "a", task.Slot)).Where(IsName), .. (task.SlotVolumes?.Volumes ?? []).Select(one => one.Name)];

    /// <summary>Whether a mount's volume is local, but another task of the slot would not get the same one.</summary>
    public static bool IsUntracked(Mount mount) => IsLocal(mount) && (mount.Source.Length == 0
        || Expand(mount, new SwarmTask { ServiceId = "id" }, "a", 1) != Expand(mount, new SwarmTask { ServiceId = "id" }, "b", 1));

    /// <summary>Whether the local driver's options put the data outside the daemon's own folder.</summary>
    public static bool PreventCopying(IReadOnlyDictionary<string, string> options) => options.Keys.Any(key => key != "size");

    /// <summary>Whether the service uses only one copy of this name: no other slot mounts it, or all slots share that copy.</summary>
    public bool IsAloneIn(ServiceSpec? spec) => IsPerSlot || spec is { Replicated.Replicas: <= 1 } or { ReplicatedJob.MaxConcurrent: <= 1 }
        || IsShared || SharesCopies(spec);

    /// <summary>The role of the mount if its copy has these contents.</summary>
    public MountRole RoleWith(VolumeContents contents) => MountRules.Classify(Origin, Target, contents);

    public static bool IsName(string name) => NamePattern().IsMatch(name);

    /// <summary>Whether the local driver's options put the data on a server or in memory.</summary>
    public static bool IsRemote(IReadOnlyDictionary<string, string> options) =>
        options.GetValueOrDefault("type") is { } type && (type == "tmpfs" || SharedFileSystems.Includes(type));

    public static bool IsSlotOf(string slot, string service) => slot.AsSpan(0, Math.Max(slot.LastIndexOf('.'), 0)).SequenceEqual(service);

    public static string SlotOf(SwarmTask task) => $"{OwnerOf(task)}.{task.Slot}";

    public static string ServiceOf(string slot) => slot[..slot.LastIndexOf('.')];

    public static ulong NumberOf(string slot) => ulong.Parse(slot.AsSpan(slot.LastIndexOf('.') + 1), CultureInfo.InvariantCulture);

    /// <summary>A mount's source in a slot; empty if it depends on the task or the node.</summary>
    public static string SourceOf(Mount mount, SwarmTask task, ulong slot) =>
        Expand(mount, task, "a", slot) is var source && source == Expand(mount, task, "b", slot) ? source : "";

    /// <summary>The name under which a task uses volumes. Each one-off job has a new name, so it counts as its service.</summary>
    public static string OwnerOf(SwarmTask task) =>
        (task.JobIteration is null ? null : KnownLabels.OneOffOf.TextIn(task.ServiceAnnotations?.Labels)) is { Length: <= 63 } service
            ? service
            : Wording.ServiceOf(task);

    /// <summary>Whether replicas that mount one name run on one node and use the same copy, as they do under Compose.</summary>
    public static bool SharesCopies(ServiceSpec? spec) =>
        spec is { Global: null, GlobalJob: null } && KnownLabels.ProjectGroup.TextIn(spec.Annotations?.Labels) is not null;

    /// <summary>A volume that several replicas mount under one name, each on its own node; null if there is none.</summary>
    public static string? SharedByReplicas(ServiceSpec spec) =>
        (spec.Replicated?.Replicas > 1 || spec.ReplicatedJob?.MaxConcurrent > 1) && !SharesCopies(spec)
            ? Of(spec).Find(use => !use.IsPerSlot)?.Name
            : null;

    /// <summary>The volumes of all of a service's slots.</summary>
    public static IEnumerable<string> NamesOf(ServiceSpec spec)
    {
        var first = spec is { Global: null, GlobalJob: null, Task.Container.Mounts.Count: > 0 } ? Of(spec) : [];
        var all = first.Exists(use => use.IsPerSlot) ? SlotsOf(spec).SelectMany(slot => Of(spec, slot)) : first;
        return all.Select(use => use.Name);
    }

    private static bool IsLocal(Mount mount) => mount.Type == Mount.Types.MountType.Volume
        && (mount.VolumeOptions?.DriverConfig is not { } driver || (driver.Name is "" or "local" && !IsRemote(driver.Options)));

    private static string Expand(Mount mount, SwarmTask task, string id, ulong slot)
    {
        if (!mount.Source.Contains("{{", StringComparison.Ordinal))
        {
            return mount.Source;
        }

        try
        {
            var sample = new SwarmTask
            {
                Id = id,
                NodeId = id,
                Slot = slot,
                ServiceId = task.ServiceId,
                ServiceAnnotations = task.ServiceAnnotations,
            };
            var node = new NodeDescription { Hostname = id, Platform = new Platform { Os = id, Architecture = id } };
            return new TaskTemplate(sample, node).Expand(mount.Source);
        }
        catch (TemplateException)
        {
            // The node rejects the task with the reason.
            return "";
        }
    }

    [GeneratedRegex(@"\A[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}\z")]
    private static partial Regex NamePattern();
}
