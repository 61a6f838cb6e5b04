using System.Net;

namespace SwarmNet.WireGuard.Simulation;

/// <summary>What a mapping or a filter depends on (RFC 4787 §4.1 and §5).</summary>
internal enum Dependence
{
    EndpointIndependent,
    AddressDependent,
    AddressAndPortDependent,
}

/// <summary>What lies between a site and the internet in one address family. It forgets a flow after 30 idle seconds.</summary>
/// <param name="address">The public address.</param>
/// <param name="mapping">Null if it does not translate.</param>
/// <param name="filtering">Null if it admits everything.</param>
internal sealed class Router(IPAddress address, Dependence? mapping = null, Dependence? filtering = null)
{
    private static readonly int[] _awkwardPorts = [1, 53, 4789, 7945, 7946, 65_535];

    private readonly Dictionary<(IPEndPoint Inside, object? Remote), int> _ports = [];
    private readonly Dictionary<(IPEndPoint Outside, object? Remote), (IPEndPoint Inside, TimeSpan Used)> _flows = [];

    public IPAddress Address { get; set; } = address;

    public Dependence? Mapping => mapping;

    public Dependence? Filtering => filtering;

    public void Flush()
    {
        _ports.Clear();
        _flows.Clear();
    }

    public IPEndPoint Leave(IPEndPoint inside, IPEndPoint target, TimeSpan now, Random random)
    {
        IPEndPoint outside = inside;
        if (mapping is { } kind)
        {
            while (!_ports.ContainsKey((inside, PartOf(target, kind))))
            {
                int port = random.Next(2) == 0 ? _awkwardPorts[random.Next(_awkwardPorts.Length)] : random.Next(1, 65_536);
                _ = !_ports.ContainsValue(port) && _ports.TryAdd((inside, PartOf(target, kind)), port);
            }

            outside = new IPEndPoint(Address, _ports[(inside, PartOf(target, kind))]);
        }

        _flows[(outside, PartOf(target, filtering))] = (inside, now);
        return outside;
    }

    /// <summary>Where a datagram goes on; null if it is dropped.</summary>
    public IPEndPoint? Enter(IPEndPoint source, IPEndPoint target, TimeSpan now) => filtering is null ? target
        : _flows.TryGetValue((target, PartOf(source, filtering)), out var flow) && (now - flow.Used).TotalSeconds < 30 ? flow.Inside
        : null;

    public override string ToString() => filtering is null ? "open" : $"mapping {mapping}, filtering {filtering}";

    private static object? PartOf(IPEndPoint remote, Dependence? kind) =>
        kind switch { Dependence.AddressDependent => remote.Address, Dependence.AddressAndPortDependent => remote, _ => null };
}

/// <summary>A provider's network or a home. A family without a router is missing there.</summary>
internal sealed record Site(Router? IPv4, Router? IPv6 = null)
{
    public Router?[] Routers => [IPv4, IPv6];

    public bool IsHome => Routers.Any(static router => router?.Filtering is not null);
}
