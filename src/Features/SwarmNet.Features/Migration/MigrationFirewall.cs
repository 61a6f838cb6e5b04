using SwarmNet.Engine.Firewall;

namespace SwarmNet.Features.Migration;

/// <summary>Finds the rules of this host's <c>DOCKER-USER</c> that stop applying when it is migrated.</summary>
internal static class MigrationFirewall
{
    /// <summary>For the leader, which knows the swarm's ports.</summary>
    public static IEnumerable<string> FindLosses(StoreSnapshot store)
    {
        // Docker's log may not show its latest change as committed, so a new service may have its ports only in its specification.
        var ports =
            from service in store.Services
            from port in (service.Endpoint?.Ports ?? []).Concat(service.Spec.Endpoint?.Ports ?? [])
            where port is { PublishMode: PublishMode.Ingress, PublishedPort: > 0 }
            select new MeshPort(
                Agent.Network.LocalEndpoint.ProtocolNumber(port.Protocol), (ushort)port.PublishedPort, (ushort)port.TargetPort);
        using var snapshot = FirewallSnapshot.Read([]);
        return UserPortRule.FindMissing(UserPortRule.Of(snapshot), [.. ports])
            .Select(problem => $"Change {problem.Subject}: {problem.Text}. To keep it, {problem.Remedy}.");
    }

    /// <summary>Any other host does not know the ports, so there every rule with a destination port is in doubt.</summary>
    public static IEnumerable<string> FindDoubts(bool knowsPorts)
    {
        using var snapshot = FirewallSnapshot.Read([]);
        return
        [
            .. snapshot.Errors.Select(error => $"The rules in {UserChain.Name} were not checked: {error}"),
            .. (knowsPorts ? [] : UserPortRule.Of(snapshot)).Select(rule =>
                $"The rule \"{rule.Command}\" will see a service's target port instead of its published port. If the two differ, "
                + "match the published one with \"-m conntrack --ctdir ORIGINAL --ctorigdstport PORT\"."),
        ];
    }
}
