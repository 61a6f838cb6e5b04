using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Sites;

/// <summary>Has a site prefer the node of its <see cref="SocketProxy"/>, and says so where it runs elsewhere.</summary>
internal sealed class SitesFeature : ExplainingFeature
{
    /// <summary>Null if the service is no site, does not run, has a task that its proxy finds, or is on its way there.</summary>
    public static Reason? Unseen(StoreView view, Service site, DateTimeOffset now)
    {
        var seen = SocketProxy.NodesFor(view, site);
        if (seen.Count == 0)
        {
            return null;
        }

        var tasks = view.TasksOfService(site.Id).Where(task => task.IsRunnable() && task.NodeId.Length > 0).ToList();
        if (tasks.Count == 0 || tasks.Exists(task => seen.Contains(task.NodeId) || task.IsMoving())
            || tasks.Exists(task => SiteFollower.TargetOf(view, site, task, now) is not null))
        {
            return null;
        }

        var proxy = SocketProxy.Of(view, site)[0].Traefik.Spec.Annotations.Name;
        var text = $"runs on {Names(tasks.Select(task => task.NodeId))}, where {proxy} does not see it: "
            + $"Docker's socket shows that proxy only the containers of {Names(seen)}";
        return new(site.Spec.Annotations.Name, text, RemedyFor(view, site, tasks[0], seen));

        string Names(IEnumerable<string> nodes) => Wording.List(nodes.Distinct().Select(id => Wording.NodeName(view, id)));
    }

    public override IEnumerable<IReconciler> Reconcilers() => [new SiteFollower()];

    /// <summary>Asked only for a task that its volumes do not place.</summary>
    public override TaskRoute? Route(StoreView view, SwarmTask task) =>
        task.NodeId.Length == 0 && view.Services.Get(task.ServiceId) is { } site && SocketProxy.NodesFor(view, site) is { Count: > 0 } nodes
            ? new(nodes, IsRequired: false)
            : null;

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) =>
        Unseen(view, service, now) is { } reason ? [reason] : [];

    private static string RemedyFor(StoreView view, Service site, SwarmTask task, HashSet<string> seen)
    {
        if (seen.Select(view.Nodes.Get).FirstOrDefault(node => node is not null && VolumeCopy.Allows(site.Spec, node)) is not { } target)
        {
            return "change the constraints of one of them, or use the proxy that comes with SwarmNet";
        }

        return VolumeUse.Of(task) is [var volume, ..]
            ? $"`swarm volume move {volume.Name} {Wording.Name(target)}` takes it there with its data"
            : $"`swarm service update --force {site.Spec.Annotations.Name}` takes it there";
    }
}
