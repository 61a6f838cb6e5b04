using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary>What an audit and its suggestion read of a service.</summary>
/// <param name="stored">As the API lists it.</param>
/// <param name="allNetworks">As the API lists them.</param>
internal sealed class StackService(Json stored, List<NetworkResponse> allNetworks)
{
    public static IReadOnlyList<LabelDefinition> Lists { get; } = [KnownLabels.AcceptFrom, KnownLabels.EgressTo];

    public Json Stored => stored;

    public EngineService Service { get; } = stored.Read<EngineService>();

    public string Id => Service.ID;

    public string Name => Service.Name;

    public ProtectionRecord Record => new(this[KnownLabels.StackProtections]);

    public bool IsAudit => this[KnownLabels.PolicyMode] == "audit";

    public bool IsScheduled => Label("swarmnet.schedule") is not null || Label("swarm.cronjob.schedule") is not null;

    public bool IsJob => IsScheduled || Service.IsJob;

    public List<NetworkResponse> Networks => field ??=
    [
        .. from attachment in (Service.Template.Networks ?? []).Concat(SpecParts.OldNetworksOf(stored))
           select allNetworks.Find(network => network.ID == attachment.Target) ?? new() { ID = "", Driver = "" },
    ];

    public string? this[LabelDefinition label] => Label(label.Name);

    /// <summary><c>deny</c>, <c>audit</c>, or empty for an open network.</summary>
    public static string IsolationOf(NetworkResponse network) =>
        network.Labels.ValueOf(KnownLabels.Isolate.Name) is { Length: > 0 } isolation ? isolation
        : network.Labels.Has(KnownLabels.AcceptFrom.Name) ? "deny" : "";

    public bool IsOf(string stack) => Label(StackLabels.Namespace) == stack && Name.StartsWith(stack + "_", StringComparison.Ordinal);

    public bool SharesNetworkWith(StackService other) =>
        Networks.Select(network => network.ID).Intersect(other.Networks.Select(network => network.ID)).Any(id => id.Length > 0);

    private string? Label(string name) => Service.Labels.TryGetValue(name, out var value) ? value : null;
}
