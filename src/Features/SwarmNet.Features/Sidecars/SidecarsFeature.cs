using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Sidecars;

/// <summary>The leader's part of <c>network_mode: service:</c>. A shared empty volume moves the services together.</summary>
internal sealed class SidecarsFeature : ManagerFeature
{
    private static readonly LabelDefinition[] s_networkRules =
        [.. LabelsStartingWith("accept-from", "egress-", "policy-", "allow-from", "host-ip")];

    public override IEnumerable<LabelDefinition> Labels => [KnownLabels.NetworkOf, KnownLabels.SharesNetwork];

    public override IEnumerable<IReconciler> Reconcilers() => [new TunnelRecorder()];

    public override void Check(StoreView view, ServiceSpec spec)
    {
        var name = spec.Annotations.Name;
        if (NetworkSharing.IsOwner(spec.Task?.Container) && spec.Replicated is not { Replicas: <= 1 })
        {
            throw Refuse.Invalid($"other services use the network of {name}, so it must be a replicated service with one replica");
        }

        if (NetworkSharing.OwnerOf(spec.Task?.Container) is { } owner)
        {
            CheckJoining(view, spec, owner);
        }
    }

    /// <summary>Asked only for a task that its volumes do not place, such as a one-off command.</summary>
    public override TaskRoute? Route(StoreView view, SwarmTask task)
    {
        if (NetworkSharing.OwnerOf(task.Spec.Container) is not { } name)
        {
            return null;
        }

        var owners = view.Services.FindByName(name) is { } owner ? view.TasksOfService(owner.Id).ToList() : [];
        var nodes = owners.Where(one => one.IsRunnable() && one.NodeId.Length > 0).Select(one => one.NodeId).ToHashSet();
        return new(nodes, IsRequired: true, $"{TaskErrors.AwaitsNetwork}{name}, which runs on no node that can take this task");
    }

    internal override void PrepareTask(StoreView view, Service service, SwarmTask task) =>
        task.Lineage.NeedsTunnel = NeedsTunnel(view, service);

    /// <summary>A task needs a tunnel if its service, or another in the same network namespace, has had or needed one.</summary>
    private static bool NeedsTunnel(StoreView view, Service service)
    {
        var container = service.Spec.Task.Container;
        if (NetworkSharing.OwnerOf(container) is not { } owner)
        {
            return false;
        }

        var uses = TunnelRecord.Current(view, TunnelRecord.StackOf(service)).FindAll(use => use.Owner == owner);

        // It may be the one that makes the tunnel for the others.
        var countsOthers = !NetworkSharing.MayChangeNetwork(container);
        return view.TasksOfService(service.Id).Any(TunnelRecord.ShowsTunnel)
            || uses.Exists(use => countsOthers || use.Service == service.Spec.Annotations.Name);
    }

    private static void CheckJoining(StoreView view, ServiceSpec spec, string owner)
    {
        var subject = $"{spec.Annotations.Name} uses the network of {Wording.Plain(owner)}";
        if (Array.Find(s_networkRules, rule => rule.TextIn(spec.Annotations.Labels) is not null) is { } rule)
        {
            throw Refuse.Invalid($"{subject}, so its own {rule} would not apply: set the rule on that service");
        }

        // That network is what its tasks get wherever the label is lost, as in a one-off command of an earlier client.
        var leadsNowhere = NetworkRules.Attachments(spec).ToList() is [var only] && view.Networks.Get(only.Target)?.Spec.Internal == true;
        if (spec.Endpoint?.Ports.Count > 0 || !leadsNowhere)
        {
            throw Refuse.Invalid($"{subject}, so it has no ports and only an unused internal network: give others to that service");
        }

        if (spec is { Global: not null } or { GlobalJob: not null })
        {
            throw Refuse.Invalid($"{subject}, which is on one node, so it cannot be global: remove its mode");
        }

        var stack = view.Services.FindByName(owner)?.Spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel, "");
        if (stack is not null && stack != spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel, ""))
        {
            throw Refuse.Invalid($"{subject}, which is of another stack: put both into one project");
        }
    }
}
