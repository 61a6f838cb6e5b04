using System.Net;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.PortScopes;

/// <summary>
/// Published ports on chosen addresses and for chosen clients. Labels say it, which every client keeps; they are written into the ports, so that a change replaces tasks as any
/// change of ports does, and is rolled back as that is.
/// </summary>
internal sealed class PortScopesFeature : ExplainingFeature
{
    public const string HostIpLabel = PortScopeLabels.HostIp;
    public const string AllowFromLabel = PortScopeLabels.AllowFrom;

    /// <summary>Of a service, over its different scopes: each task announces them, in a record that is to fit a datagram.</summary>
    public const int MaxPrefixes = 32;

    /// <summary>
    /// Ports that are published only on addresses that no node is known to have. Managers know only one address of each node.
    /// </summary>
    public static IEnumerable<Reason> WithoutAddress(StoreView view, Service service)
    {
        var known = view.Nodes.All.Select(node => IPAddress.TryParse(node.Status?.Addr, out var address) ? address : null)
            .OfType<IPAddress>().ToList();
        return from port in service.Spec.Endpoint?.Ports ?? []
               where port.HostIps.Count > 0 && !port.HostIps.Any(IsKnown)
               group port by string.Join(", ", port.HostIps) into ports
               select new Reason(
                   "port " + string.Join(", ",
                       ports.Select(port => port.PublishedPort > 0 ? port.PublishedPort : port.TargetPort).Distinct()),
                   $"published only on {ports.Key}, which no node advertises: it answers only if a node has that address too",
                   $"check the address with 'ip address' on the nodes, and correct the port or the label {HostIpLabel}")
               {
                   IsNote = true,
               };

        bool IsKnown(string text) => !IPNetwork.TryParse(text, out var prefix) || prefix.PrefixLength == 0
            || IPAddress.IsLoopback(prefix.BaseAddress) || known.Exists(prefix.Contains);
    }

    /// <summary>Removes the labels' entries for ports that the specification no longer publishes.</summary>
    public static void DropStaleEntries(ServiceSpec spec)
    {
        var labels = spec.Annotations.Labels;
        foreach (var name in new[] { HostIpLabel, AllowFromLabel }.Where(labels.ContainsKey))
        {
            labels[name] = ScopeLabel.WithoutStaleEntries(labels[name], spec.Endpoint?.Ports ?? []);
            if (labels[name].Length == 0)
            {
                labels.Remove(name);
            }
        }
    }

    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("host-ip", "allow-from");

    public override IEnumerable<Reason> Explain(StoreView view, Service service, DateTimeOffset now) => WithoutAddress(view, service);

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
