using System.Net;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The part of a host's published ports that leads to the ingress overlay, as the elements of <see cref="IngressLinkRules"/>' sets. Pure.
/// </summary>
internal sealed class IngressTargets
{
    /// <summary>Published ports, as <c>protocol &lt;&lt; 16 | port</c>.</summary>
    public HashSet<uint> Ports { get; private init; } = [];

    /// <summary>Addresses of their backends, drained ones included.</summary>
    public HashSet<uint> Backends { get; private init; } = [];

    /// <summary>Backends that shall not see the client's address.</summary>
    public HashSet<uint> Translated { get; private init; } = [];

    /// <summary>
    /// Backends that have one of the host's own addresses and listen on the published port. For a client that asks this address, DNAT
    /// changes nothing, so connection tracking does not flag the flow as translated.
    /// </summary>
    public HashSet<(uint Port, uint Backend)> Identical { get; private init; } = [];

    /// <summary>Backends that have a <see cref="PortBackend.PathMtu"/>.</summary>
    public HashSet<(uint Backend, int Mtu)> Narrow { get; private init; } = [];

    /// <summary>
    /// Those by the placeholder whose route has their MTU. When the placeholders run out, the last one takes all larger MTUs.
    /// </summary>
    public IEnumerable<(IPAddress Placeholder, int Mtu, uint[] Backends)> NarrowGroups => Narrow
        .GroupBy(static narrow => narrow.Mtu, static narrow => narrow.Backend).OrderBy(static group => group.Key).Index()
        .GroupBy(static group => Math.Min(group.Index, IngressLinkRules.MaxPathMtus - 1), static group => group.Item)
        .Select(static groups => (
            (IngressLinkRules.Placeholders.BaseAddress.ToUInt32() + (uint)groups.Key).ToIPAddress(),
            groups.First().Key,
            groups.SelectMany(static group => group).Distinct().ToArray()));

    public static IngressTargets Of(IReadOnlyList<PublishedPort> ports, IReadOnlySet<IPAddress> hostAddresses)
    {
        var targets = new IngressTargets();
        foreach (PublishedPort port in ports.Where(static port => port is { IsOnIngress: true, Backends.Count: > 0 }))
        {
            uint protocol = (uint)MeshWishes.Number(port.Protocol) << 16;
            uint[] numbers = [.. Enumerable.Range(port.Port, port.LastPort - port.Port + 1).Select(number => protocol | (uint)number)];
            targets.Ports.UnionWith(numbers);
            foreach (PortBackend backend in port.Backends)
            {
                uint address = backend.Ip.ToUInt32();
                targets.Backends.Add(address);
                if (backend.PathMtu > 0)
                {
                    targets.Narrow.Add((address, backend.PathMtu));
                }

                if (backend.TranslatesSource)
                {
                    targets.Translated.Add(address);
                }

                if (backend.TargetPort == port.Port && hostAddresses.Contains(backend.Ip))
                {
                    targets.Identical.UnionWith(numbers.Select(number => (number, address)));
                }
            }
        }

        return targets;
    }

    /// <summary>What must be in force while the balancer changes from <paramref name="before"/> to these.</summary>
    public IngressTargets With(IngressTargets before) => new()
    {
        Ports = [.. Ports, .. before.Ports],
        Backends = [.. Backends, .. before.Backends],
        Translated = [.. Translated, .. before.Translated],
        Identical = [.. Identical, .. before.Identical],
        Narrow = [.. Narrow, .. before.Narrow],
    };
}
