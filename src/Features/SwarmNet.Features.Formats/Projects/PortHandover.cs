using SwarmNet.Protocol;

namespace SwarmNet.Features.Projects;

/// <summary>
/// A published port moves to another service of its stack, such as a new proxy or VPN. <c>up</c>, a rollback and a restore all remove the
/// donor before they store any service, as under Compose. An update would hold the port while it waits for its dependencies, and one of
/// those may need it. Pure.
/// </summary>
/// <param name="Donor">The name of the service that has the port.</param>
/// <param name="Taker">The name of the service that is to get it.</param>
/// <param name="Port">The port, as the donor publishes it.</param>
internal sealed record PortHandover(string Donor, string Taker, PortConfig Port)
{
    /// <summary>The port with its protocol, such as <c>8080/tcp</c>.</summary>
    public string PortName => $"{Port.PublishedPort}/{Port.Protocol.ToString().ToLowerInvariant()}";

    /// <param name="wanted">The services that are deployed.</param>
    /// <param name="present">The stack's services now. Those that are not wanted can be donors too.</param>
    public static List<PortHandover> Of(IReadOnlyList<ServiceSpec> wanted, IEnumerable<ServiceSpec> present)
    {
        var askers = wanted.SelectMany(PortsOf, (spec, port) => (Spec: spec, Port: port)).ToLookup(one => KeyOf(one.Port));
        return
        [
            .. from donor in present
               from held in PortsOf(donor)
               where askers[KeyOf(held)].All(asker => asker.Spec.Annotations.Name != donor.Annotations.Name)
               from taker in askers[KeyOf(held)]
               where !CanBothHave(donor, held, taker.Spec, taker.Port)
               select new PortHandover(donor.Annotations.Name, taker.Spec.Annotations.Name, held),
        ];
    }

    /// <summary>Whether a port is the one that moves.</summary>
    public bool Moves(PortConfig port) => KeyOf(port) == KeyOf(Port);

    private static IEnumerable<PortConfig> PortsOf(ServiceSpec spec) => (spec.Endpoint?.Ports ?? []).Where(port => port.PublishedPort > 0);

    private static (uint Number, PortProtocol Protocol) KeyOf(PortConfig port) => (port.PublishedPort, port.Protocol);

    /// <summary>Two services can have the same host port on different nodes, but a sidecar's owner is bound to its group's node.</summary>
    private static bool CanBothHave(ServiceSpec donor, PortConfig held, ServiceSpec taker, PortConfig asked) =>
        held.PublishMode == PublishMode.Host && asked.PublishMode == PublishMode.Host
        && !NetworkSharing.IsOwner(donor.Task?.Container) && !NetworkSharing.IsOwner(taker.Task?.Container);
}
