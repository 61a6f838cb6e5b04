using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A published port moves to another service of its project, such as a new proxy or VPN. Pure.</summary>
internal static class PortHandover
{
    /// <summary>
    /// The services that give a port away. They are removed and created again, as under Compose. An update would hold the port while it
    /// waits for its dependencies, and one of those may need it.
    /// </summary>
    public static IEnumerable<string> Donors(IReadOnlyList<ServiceSpec> wanted, IReadOnlyDictionary<string, ServiceSpec> running) =>
        from service in wanted
        let before = running.GetValueOrDefault(service.Name!)
        where PortsOf(before).Any(port => !Publishes(service, port) && wanted.Any(other => IsBlocked(other, before, port)))
        select service.Name!;

    /// <summary>The group of a renamed owner would otherwise leave its node, with its data, for one where the port is free.</summary>
    public static void CheckOrphans(IReadOnlyList<ServiceSpec> wanted, IEnumerable<ServiceSpec> orphans)
    {
        foreach (var orphan in orphans.Where(NetworkGroup.IsOwner))
        {
            if (PortsOf(orphan).FirstOrDefault(port => wanted.Any(service => Publishes(service, port))) is { } taken)
            {
                throw new CliException(
                    $"port {taken.PublishedPort} is in use by {orphan.Name}, which the files no longer have: pass --remove-orphans");
            }
        }
    }

    private static IEnumerable<PortConfig> PortsOf(ServiceSpec? service) =>
        (service?.EndpointSpec?.Ports ?? []).Where(port => port.PublishedPort > 0);

    private static bool Publishes(ServiceSpec service, PortConfig port) => PortsOf(service).Any(own => AreSame(own, port));

    /// <summary>Two services can have the same host port on different nodes, but an owner is bound to the node of its group.</summary>
    private static bool IsBlocked(ServiceSpec taker, ServiceSpec holder, PortConfig held) => PortsOf(taker).Any(port => AreSame(port, held)
        && (port.PublishMode != "host" || held.PublishMode != "host" || NetworkGroup.IsOwner(taker) || NetworkGroup.IsOwner(holder)));

    private static bool AreSame(PortConfig one, PortConfig other) =>
        one.PublishedPort == other.PublishedPort && (one.Protocol ?? "tcp") == (other.Protocol ?? "tcp");
}
