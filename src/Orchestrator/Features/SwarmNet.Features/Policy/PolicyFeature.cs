using SwarmNet.Agent.Network.Policy;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.Policy;

/// <summary>Network policy: who may connect to a service, and where its egress may go. Nodes enforce it; managers tell them who is who.</summary>
internal sealed class PolicyFeature : ExplainingFeature
{
    private static readonly LabelDefinition[] s_lists = [KnownLabels.AcceptFrom, KnownLabels.EgressTo];

    /// <summary>Sets or with null removes a network's <c>swarmnet.isolate</c>, the only part of a network that can change.</summary>
    public static Task IsolateAsync(ControlApi control, string networkId, ulong? version, string? isolation, CancellationToken cancellationToken) =>
        control.WriteAsync(
            transaction =>
            {
                var network = transaction.View.Networks.Get(networkId)?.Clone() ?? throw Refuse.NotFound($"network {networkId} not found");
                if (version is not null && version != network.Meta.Version.Index)
                {
                    throw Refuse.Precondition($"network {network.Spec.Annotations.Name} has changed meanwhile: try again");
                }

                network.Spec.Annotations.Labels.Remove(KnownLabels.Isolate.Name);
                if (isolation is not null)
                {
                    network.Spec.Annotations.Labels[KnownLabels.Isolate.Name] = isolation;
                }

                CheckIsolation(network.Spec, transaction.View.Networks.Get(networkId)!.Spec);
                transaction.Update(network);
                return network;
            },
            cancellationToken);

    public override void Check(StoreView view, ServiceSpec spec)
    {
        foreach (var label in s_lists.Where(label => spec.Annotations.Labels.ContainsKey(label.Name)))
        {
            _ = PolicyText.Parse(label, spec.Annotations.Labels[label.Name]);
            var networks = NetworkRules.Attachments(spec).Select(attachment => view.Networks.Get(attachment.Target)).OfType<Network>();
            if (networks.FirstOrDefault(NetworkRules.IsNodeLocal) is { } local)
            {
                throw Refuse.Invalid($"the label {label} cannot be enforced on the {NetworkRules.DriverName(local.Spec)} network "
                    + $"{local.Spec.Annotations.Name}: use only overlay networks");
            }
        }
    }

    public override void Check(StoreView view, NetworkSpec spec)
    {
        CheckIsolation(spec);
        if (spec.DriverConfig?.Options.Keys.FirstOrDefault(key => LabelRegistry.FindMeant(key) is { IsProtection: true }) is { } option)
        {
            throw Refuse.Invalid($"the driver option {option} would protect nothing: set the label {LabelRegistry.FindMeant(option)}");
        }
    }

    public override (uint Level, string Name)? Requires(StoreView view, SwarmTask task) =>
        ServicePolicies.IsProtected(view, task) ? (FeatureLevel.Policy, "network policy") : null;

    public override IAssignmentExtension ExtendAssignments(ClusterStore store) => new PolicyAssignments(store);

    public override IEnumerable<IReconciler> Reconcilers() => [new PolicyEnforcer()];

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) => PolicyReasons.Of(view, service);

    private static void CheckIsolation(NetworkSpec spec, NetworkSpec? stored = null)
    {
        LabelRules.Check(LabelTargets.Network, spec.Annotations.Labels, stored?.Annotations.Labels);
        if (spec.Annotations.Labels.ContainsKey(KnownLabels.Isolate.Name) && NetworkRules.DriverName(spec) is not "overlay" and var driver)
        {
            throw Refuse.Invalid($"the label {KnownLabels.Isolate} cannot be enforced on a {driver} network: use an overlay network");
        }
    }
}
