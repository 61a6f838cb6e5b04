using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.DeadNodes;

/// <summary>Workers that have been down for long are removed, where a label of the swarm or of the node says so.</summary>
internal sealed class DeadNodesFeature : ExplainingFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("remove-dead-nodes");

    public override IEnumerable<string> NodeCalls => ["/swarmnet.v1.FailedJoins/WithdrawJoin"];

    public override IEnumerable<IReconciler> Reconcilers() => [new DeadNodeRemover()];

    public override void AddServices(IServiceCollection services, ManagerEndpoint port) =>
        services.AddTransient(_ => port.Term.Get(_ => new FailedJoinService(port.Options.Store)));

    public override void MapServices(WebApplication app) => app.MapGrpcService<FailedJoinService>();

    public override IEnumerable<Reason> Explain(StoreView view, Node node, DateTimeOffset now)
    {
        if (Removal.Of(node, view.Cluster) is not { } removal)
        {
            return [];
        }

        var name = Wording.Name(node);
        if (new RemovalBrake(view, now).Holds(removal) is { } held)
        {
            return [held];
        }

        var at = removal.At(view.Cluster?.LedSince?.ToDateTimeOffset() ?? DateTimeOffset.MinValue);
        var delay = at > removal.Since + removal.Patience ? "; it has that long to reach a leader that is new" : "";
        var text = $"will be removed in {Wording.Span(at - now)} ({at:u}) unless it reports, by {removal.Rule}{delay}";
        return [new Reason(name, text, $"to keep it, `swarm node update --label-add {DeadNodeLabel.Name}=never {node.Id}`") { IsNote = true }];
    }
}
