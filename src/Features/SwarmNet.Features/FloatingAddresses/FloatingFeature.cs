using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Floating;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>The managers' part of floating addresses: they name the candidates, and record what those report.</summary>
internal sealed class FloatingFeature : ExplainingFeature
{
    private const string Subject = "floating address";

    public override IEnumerable<Finding> Examine(StoreView view, DateTimeOffset now) =>
        from outcome in FloatingOutcome.All(view, now)
        from trouble in outcome.AllTroubles
        let name = trouble.Node is null ? "" : Wording.Name(trouble.Node)
        select new Finding(
            trouble.Node is null ? Finding.Error : Finding.Warning, "floating", name,
            (name.Length > 0 ? $"{name}: " : "") + $"{Subject} {trouble.Text}", trouble.Remedy);

    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("floating-");

    public override IEnumerable<string> NodeCalls => ["/swarmnet.v1.FloatingReports/ReportFloating"];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) =>
    [
        new FloatingNode(
            host.SwarmState, host.NodeId, host.FloatingAddressCommand, host.Problems, host.Loggers.CreateLogger<FloatingNode>()),
    ];

    public override IEnumerable<IReconciler> Reconcilers() => [new FloatingPlanner()];

    public override void ClearReported(Node copy) => copy.FloatingReport = null;

    public override void AddServices(IServiceCollection services, ManagerEndpoint port) =>
        services.AddTransient(_ => port.Term.Get(_ => new FloatingReportService(port.Options.Store)));

    public override void MapServices(WebApplication app) => app.MapGrpcService<FloatingReportService>();

    public override void Prepare(Cluster cluster)
    {
        _ = FloatingLabels.Constraints(cluster);
        if (FloatingLabels.Addresses(cluster).Count > 0 && cluster.FloatingKey.IsEmpty)
        {
            cluster.FloatingKey = FloatingKeys.NewKey();
        }
    }

    public override void CheckChange(StoreView view, IMessage? before, IMessage? after)
    {
        var added =
            after is Cluster cluster ? FloatingLabels.Addresses(cluster).Except(FloatingLabels.Addresses(before as Cluster)).ToList() : [];
        if (added.Count > 0 && view.Nodes.All.FirstOrDefault(node => added.Contains(FloatingPlanner.AddressOf(node) ?? "")) is { } owner)
        {
            throw Refuse.Precondition(
                $"{FloatingPlanner.AddressOf(owner)} is the address of node {Wording.Name(owner)}: choose a free address");
        }

        var services = added.Count > 0 ? view.Services.All
            : after is Service service && IsInUse(view) ? [service] : Enumerable.Empty<Service>();
        if (services.FirstOrDefault(one => one.Spec.Endpoint?.Ports
            .Any(port => port is { PublishedPort: FloatingHostOptions.DefaultPort, Protocol: PortProtocol.Udp }) == true) is { } taker)
        {
            throw Refuse.Precondition($"service {taker.Spec.Annotations.Name} publishes {FloatingHostOptions.DefaultPort}/udp, "
                + "which floating addresses need: publish another port");
        }
    }

    /// <summary>What is wrong with an address as a whole is the leader's trouble, since the swarm has no page of its own.</summary>
    public override IEnumerable<Reason> Explain(StoreView view, Node node, DateTimeOffset now) =>
        !IsInUse(view) || node is { FloatingPlan: null, FloatingReport: null, ManagerStatus: not { Leader: true } } ? [] :
        [
            .. from outcome in FloatingOutcome.All(view, now)
               from trouble in outcome.Troubles
               where trouble.Node is null ? node.ManagerStatus?.Leader == true : trouble.Node.Id == node.Id
               select ReasonOf(trouble),
            .. FloatingOutcome.HeldBy(node)
                .Select(address => new Reason(Wording.Name(node), $"holds the {Subject} {address}") { IsNote = true }),
        ];

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now)
    {
        var isPublished = NetworkRules.HasIngressPort(service.Spec) || service.Spec.Endpoint?.Ports.Any(HostModeService.IsHostMode) == true;
        return isPublished && IsInUse(view) ? FloatingOutcome.All(view, now).Select(outcome => ReasonOf(outcome, service)) : [];
    }

    public override IEnumerable<(string Name, string Text)> Fields(RouteContext api, ApiTopic topic) =>
        topic is ApiTopic.NodeSection section ? [("FloatingAddresses", string.Join(',', FloatingOutcome.HeldBy(section.Node)))] : [];

    public override Action<ChangeEvents> EditEvents() => FloatingEvents.Edit;

    private static Reason ReasonOf(FloatingOutcome outcome, Service service)
    {
        if (outcome.Troubles.Find(one => one.Node is null || one.Node.Id == outcome.Holder?.Id) is { } trouble)
        {
            return ReasonOf(trouble);
        }

        if (outcome.Unserved.Find(one => one.ServiceId == service.Id) is { } ports)
        {
            return new Reason(Subject, $"the {Subject} {ports.Text}", ports.Remedy) { IsNote = !ports.IsTrouble };
        }

        return new Reason(Subject, $"{outcome.Address} is held by {Wording.Name(outcome.Holder!)}") { IsNote = true };
    }

    private static bool IsInUse(StoreView view) => view.Cluster is { FloatingKey.IsEmpty: false };

    private static Reason ReasonOf(FloatingTrouble trouble) => new(Subject, $"the {Subject} {trouble.Text}", trouble.Remedy);
}
