using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary>What an audit and its suggestion read of a service.</summary>
/// <param name="service">As the API lists it.</param>
/// <param name="allNetworks">As the API lists them.</param>
internal sealed class StackService(Json service, List<Json> allNetworks)
{
    public static IReadOnlyList<LabelDefinition> Lists { get; } = [KnownLabels.AcceptFrom, KnownLabels.EgressTo];

    public Json Json => service;

    public string Id => service.Text("ID");

    public string Name => service.Text("Spec", "Name");

    public ProtectionRecord Record => new(this[KnownLabels.StackProtections]);

    public bool IsAudit => this[KnownLabels.PolicyMode] == "audit";

    public bool IsScheduled => Label("swarmnet.schedule") is not null || Label("swarm.cronjob.schedule") is not null;

    public bool IsJob =>
        IsScheduled || service.At("Spec", "Mode", "ReplicatedJob").Exists || service.At("Spec", "Mode", "GlobalJob").Exists;

    public List<Json> Networks { get; } =
    [
        .. from attachment in service.Items("Spec", "TaskTemplate", "Networks").Concat(service.Items("Spec", "Networks"))
           select allNetworks.Find(network => network.Text("Id") == attachment.Text("Target")),
    ];

    public string? this[LabelDefinition label] => Label(label.Name);

    /// <summary><c>deny</c>, <c>audit</c>, or empty for an open network.</summary>
    public static string IsolationOf(Json network) =>
        network.Text("Labels", KnownLabels.Isolate.Name) is { Length: > 0 } isolation ? isolation
        : network.At("Labels", KnownLabels.AcceptFrom.Name).Exists ? "deny" : "";

    public bool IsOf(string stack) => Label(StackLabels.Namespace) == stack && Name.StartsWith(stack + "_", StringComparison.Ordinal);

    public bool SharesNetworkWith(StackService other) =>
        Networks.Select(network => network.Text("Id")).Intersect(other.Networks.Select(network => network.Text("Id")))
            .Any(id => id.Length > 0);

    private string? Label(string name) => service.At("Spec", "Labels", name) is { Exists: true } value ? value.Text() : null;
}
