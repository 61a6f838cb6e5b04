using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Grammar.Labels;
using static SwarmNet.Features.Diagnostics.Remedies;

namespace SwarmNet.Features.Volumes.HostPaths;

/// <summary>The host that a slot must run on, because it has written to paths of that host. The node may have been removed. Pure.</summary>
internal sealed record HostPin(string NodeId, string NodeName, List<string> Paths)
{
    public string PathList => Wording.List(Paths.Select(Wording.Plain));

    /// <summary>The error of a task that the host does not take.</summary>
    public string Error => $"waiting for the path {PathList} on {NodeName}";

    /// <summary>Null if the task may run on any host.</summary>
    public static HostPin? Of(StoreView view, SwarmTask task) =>
        VolumeUse.MayHaveAny(task) && view.Services.Get(task.ServiceId)?.Spec is { } spec ? Of(view, spec, task) : null;

    /// <summary>For a task of a specification that need not be stored yet.</summary>
    public static HostPin? Of(StoreView view, ServiceSpec spec, SwarmTask task)
    {
        if (HostPathRules.WrittenBy(task).Count == 0 || !VolumePolicy.Of(view, spec).Stays)
        {
            return null;
        }

        // A service's only replica continues the data of its predecessor, whatever number that had.
        var (owner, slot) = (VolumeUse.OwnerOf(task), VolumeUse.SlotOf(task));
        var isAlone = spec is { Replicated.Replicas: <= 1 } or { ReplicatedJob.MaxConcurrent: <= 1 } && !HostPathRules.ArePerSlot(task);
        var pin = Find(view, path => path.Users.Contains(slot))
            ?? (isAlone ? Find(view, path => path.Users.Any(user => VolumeUse.IsSlotOf(user, owner))) : null);
        return pin is null || pin.IsOverruledByProject(view, spec) || pin.IsOverruledByFailover(view, spec, task) ? null : pin;
    }

    /// <summary>A host on which another service has written to one of the paths that the task binds; null if there is none.</summary>
    public static HostPin? OfNeighbour(StoreView view, SwarmTask task)
    {
        if (!VolumeUse.MayHaveAny(task) || view.Services.Get(task.ServiceId)?.Spec is not { } spec
            || spec is not ({ Replicated.Replicas: <= 1 } or { ReplicatedJob.MaxConcurrent: <= 1 }) || !VolumePolicy.Of(view, spec).Stays)
        {
            return null;
        }

        var sources = task.Spec.Container.Mounts.Where(mount => mount.Type == Mount.Types.MountType.Bind)
            .Select(mount => Grammar.UnixPath.Clean(mount.Source)).ToHashSet();
        return sources.Count > 0 ? Find(view, path => path.Users.Count > 0 && sources.Contains(path.Path)) : null;
    }

    /// <summary>Why a pending task waits for this host. The remedy that keeps its data comes first.</summary>
    public List<Reason> Explain(StoreView view, string subject, SwarmTask task, PlacementReasons rules)
    {
        var node = view.Nodes.Get(NodeId);
        var release = string.Join(", ", Paths.Select(path =>
            $"`swarm volume release {VolumeRemedies.Quote(path)} {VolumeRemedies.NodeOf(view, NodeId, NodeName)}`"));
        var remedy = (node is null ? $"join {NodeName} to the swarm again" : VolumeRemedies.Admit(view, node, [task])[0])
            + $"{Or}copy the data to another host, constrain the service to that, and give this copy up ({release})";
        return [new(subject, $"is {Error}, which has its data", remedy), .. rules.Of(subject, task, node is null ? [] : [node])];
    }

    private static HostPin? Find(StoreView view, Func<HostPath, bool> matches) => HostPathRecords.All(view)
        .Where(one => !one.Path.IsExempt && matches(one.Path)).GroupBy(one => (one.NodeId, one.NodeName), one => one.Path.Path)
        .Select(host => new HostPin(Successor(view, host.Key.NodeId, host.Key.NodeName), host.Key.NodeName, [.. host])).FirstOrDefault();

    /// <summary>A host that has left the swarm and joined it again has a new node, which is known by its name.</summary>
    private static string Successor(StoreView view, string id, string name)
    {
        if (view.Nodes.Get(id) is { } node && !(node.Status?.State == NodeState.Down
            && node.Outages is [.., { Evidence: NodeOutage.Types.Evidence.Left }]))
        {
            return id;
        }

        return view.Nodes.All.Where(other => Wording.Name(other) == name && other.Status?.State == NodeState.Ready).ToList() is [var only]
            ? only.Id
            : id;
    }

    /// <summary><c>swarm up</c> constrains a service to its host, and changes that only if the files name another one.</summary>
    private bool IsOverruledByProject(StoreView view, ServiceSpec spec) =>
        KnownLabels.ProjectGroup.TextIn(spec.Annotations.Labels) is not null
        && (view.Nodes.Get(NodeId) is not { } node || !VolumeCopy.Allows(spec, node));

    /// <summary>Whoever asks for standby copies wants the task to go on with its volumes after a failover.</summary>
    private bool IsOverruledByFailover(StoreView view, ServiceSpec spec, SwarmTask task) => VolumeUse.Of(task)
        .SelectMany(use => VolumeCopy.Homes(view, spec, use))
        .Any(home => home.NodeId != NodeId && StandbyPolicy.Of(view, home) is not null);
}
