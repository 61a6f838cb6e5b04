using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>Finds the labels that cannot protect a service's volumes in this swarm, for their author and for <c>doctor</c>. Pure.</summary>
internal static class IneffectiveLabels
{
    private const int EnoughManagers = 3;

    /// <summary>For a service that is created, updated or planned.</summary>
    public static IEnumerable<string> Of(StoreView view, ServiceSpec spec)
    {
        var others = view.Services.All.Select(service => service.Spec);
        var problems = spec.Global is null ? Problems(view, spec) : others.SelectMany(other => Held(view, other, spec));
        return problems.Select(problem => $"{problem.Text}: {problem.Remedy}");
    }

    /// <summary>The same for every service.</summary>
    public static IEnumerable<Finding> Findings(StoreView view)
    {
        foreach (var spec in view.Services.All.Select(service => service.Spec))
        {
            foreach (var (text, remedy) in Problems(view, spec))
            {
                yield return new(Finding.Warning, "volumes", "", $"service {spec.Annotations.Name}: {text}", remedy);
            }
        }
    }

    private static IEnumerable<(string Text, string Remedy)> Problems(StoreView view, ServiceSpec spec)
    {
        if (!VolumeUse.NamesOf(spec).Any())
        {
            return [];
        }

        var globals = view.Services.All.Select(service => service.Spec).Where(other => other.Global is not null);
        return OfStandbys(view, spec).Concat(globals.SelectMany(global => Held(view, spec, global)));
    }

    /// <summary>A node that has just been promoted counts, because a deployment often follows at once.</summary>
    private static bool HasFewManagers(StoreView view)
    {
        var promoted = view.NonWorkers.Count(node =>
            node is { ManagerStatus: null, Spec.DesiredRole: NodeRole.Manager, Status.State: NodeState.Ready });
        return view.Managers.Any() && view.Managers.Count() + promoted < EnoughManagers;
    }

    private static IEnumerable<(string Text, string Remedy)> OfStandbys(StoreView view, ServiceSpec spec)
    {
        if (StandbyPolicy.Of(spec) is not { } policy)
        {
            yield break;
        }

        if (ReachPolicy.Refusal(view.Cluster?.Spec, ReachLevel.All) is { } refusal)
        {
            yield return ($"{KnownLabels.VolumeCopyEvery} can make no copy", refusal);
        }

        if (CandidatesFor(view, spec) < 2)
        {
            yield return (
                $"{KnownLabels.VolumeCopyEvery} can make no copy, because no second node could run the services of its volumes",
                "add or upgrade a node, widen the constraints, or remove the labels");
        }
        else if (policy.Failover is { } lease && HasFewManagers(view))
        {
            yield return (
                $"with fewer than three managers, {KnownLabels.VolumeFailover} cannot replace a task on a manager"
                    + (policy.WaivesFence ? "" : $", and kills a task on a worker if a manager fails for {Wording.Span(lease)}"),
                "run three managers, or remove the label and fail over by command");
        }

        if (policy is { WaivesFence: true, Failover: null })
        {
            yield return (
                $"{KnownLabels.VolumeFence} concerns only an automatic failover", $"add {KnownLabels.VolumeFailover}, or remove it");
        }

        if (policy is { MaxLoss: not null, Failover: null })
        {
            yield return (
                $"{KnownLabels.VolumeMaxLoss} limits only an automatic failover", $"add {KnownLabels.VolumeFailover}, or remove it");
        }
        else if (policy.MaxLoss <= policy.Period)
        {
            yield return (
                $"{KnownLabels.VolumeMaxLoss} is not longer than {KnownLabels.VolumeCopyEvery}, so the copy is often too old to take over",
                "copy more often, or raise the limit");
        }
    }

    /// <summary>The nodes that can keep copies, and that the constraints of all users of the service's volumes allow.</summary>
    private static int CandidatesFor(StoreView view, ServiceSpec spec)
    {
        var names = VolumeUse.NamesOf(spec).ToHashSet();
        var users = view.Services.All.Select(service => service.Spec)
            .Where(other => other.Annotations.Name != spec.Annotations.Name && names.Overlaps(VolumeUse.NamesOf(other)))
            .Where(other => VolumePolicy.LabelOf(other.Annotations) != PolicyKind.Anywhere && !VolumeCopy.AreApart(view, spec, other))
            .Append(spec).ToList();
        return view.Nodes.All.Count(node => Stamps.AreKeptBy(node) && users.TrueForAll(user => VolumeCopy.Allows(user, node)));
    }

    /// <summary>Only a move stops a global task, so no standby copy can take over beside it.</summary>
    private static IEnumerable<(string Text, string Remedy)> Held(StoreView view, ServiceSpec spec, ServiceSpec global)
    {
        var shared = VolumeUse.Of(global).Select(use => use.Name).Intersect(VolumeUse.NamesOf(spec)).ToList();
        if (shared.Count > 0 && StandbyPolicy.Of(spec) is not null && !VolumeCopy.AreApart(view, spec, global))
        {
            yield return (
                $"volume {Wording.List(shared)} cannot go to another node with {spec.Annotations.Name}, "
                    + $"because the global service {global.Annotations.Name} holds it",
                $"make {global.Annotations.Name} a replicated service, or remove its mount");
        }
    }
}
