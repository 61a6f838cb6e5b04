namespace SwarmNet.Features.PortScopes;

/// <summary>
/// Published ports on chosen addresses and for chosen clients. Labels say it, which every client keeps; they are written into the ports, so that a change replaces tasks as any
/// change of ports does, and is rolled back as that is.
/// </summary>
internal sealed class PortScopesFeature : ManagerFeature
{
    public const string HostIpLabel = "swarmnet.host-ip";
    public const string AllowFromLabel = "swarmnet.allow-from";

    /// <summary>Of a service, over its different scopes: each task announces them, in a record that is to fit a datagram.</summary>
    public const int MaxPrefixes = 32;

    public override void Prepare(ServiceSpec spec)
    {
        IReadOnlyList<PortConfig> ports = spec.Endpoint?.Ports ?? [];
        var (hostIps, clients) = (new ScopeLabel(HostIpLabel, spec.Annotations, ports), new ScopeLabel(AllowFromLabel, spec.Annotations, ports));
        foreach (var port in ports)
        {
            port.HostIps.Clear();
            port.HostIps.Add(hostIps.Of(port));
            port.Clients.Clear();
            port.Clients.Add(clients.Of(port));
        }

        var count = ports.Where(port => port.IsScoped).DistinctBy(port => (string.Join(',', port.HostIps), string.Join(',', port.Clients))).Sum(port => port.HostIps.Count + port.Clients.Count);
        if (count > MaxPrefixes)
        {
            throw Refuse.Invalid(
                $"the labels {HostIpLabel} and {AllowFromLabel} give the ports {count} addresses and subnets, and {MaxPrefixes} are possible: name wider subnets, or write rules into the hosts' table swarmnet_user");
        }
    }
}
