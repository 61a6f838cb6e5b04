using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Volumes;

/// <summary>Warns before a task can start without its data.</summary>
internal static class VolumeWarnings
{
    /// <summary>For a service that is created, updated or planned.</summary>
    public static IEnumerable<string> Of(StoreView view, ServiceSpec spec)
    {
        if (spec.Replicated is null || AtRisk(view, VolumeUse.Of(spec)) is not { Length: > 0 } names || Eligible(view, spec).Count() < 2)
        {
            yield break;
        }

        var policy = VolumePolicy.Named(view, spec);
        if (policy is null)
        {
            yield return $"volume {names} is local to one node, and a task that starts on another node does not get its data: "
                + "set the volume policy (--volume-policy, or deploy.x-volume-policy) to stay or follow, or to anywhere to accept that";
        }

        if (policy != "anywhere" && spec.Update?.Order == UpdateConfig.Types.UpdateOrder.StartFirst)
        {
            yield return $"with the update order start-first, the old and the new task write to volume {names} at the same time: "
                + "use stop-first, or set the volume policy to anywhere to accept that";
        }
    }

    /// <summary>For a node that is about to be drained.</summary>
    public static IEnumerable<string> OfDrain(StoreView view, Node node) =>
        from task in view.TasksOfNode(node.Id)
        where task.IsRunnable() && !task.IsFinished()
        let spec = view.Services.Get(task.ServiceId)?.Spec
        where spec?.Replicated is not null && VolumePolicy.Named(view, spec) is null
        let names = AtRisk(view, VolumeUse.Of(task))
        where names.Length > 0 && Eligible(view, spec).Any(other => other.Id != node.Id)
        select $"{Wording.Name(view, task)} will start on another node without the data in volume {names}, "
            + $"which stays on {Wording.Name(node)}: to keep tasks with their data, run {Wording.Update(task, "--volume-policy follow")}";

    private static string AtRisk(StoreView view, List<VolumeUse> uses) => Wording.List(uses
        .Where(use => use.IsWritable && !VolumeCopy.Where(view, volume => volume.IsRemote && volume.Name == use.Name).Any())
        .Select(use => use.Name));

    private static IEnumerable<Node> Eligible(StoreView view, ServiceSpec spec)
    {
        var constraints = GlobalPlanner.Constraints(new Service { Spec = spec });
        return view.Nodes.All.Where(node => GlobalPlanner.IsEligible(constraints, node));
    }
}
