using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Firewall;
using SwarmNet.Engine.Networks;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Ports;

/// <summary>Turns the port bindings of a standalone container into claims.</summary>
internal static class ContainerPorts
{
    /// <summary>Returns the bindings with the host ports that they got.</summary>
    /// <param name="ports">The host's ports.</param>
    /// <param name="ownerId">See <see cref="PortOwner.Id"/>.</param>
    /// <param name="container">The container.</param>
    /// <param name="backend">Its address on the gateway.</param>
    /// <param name="defaultIp">The host address of bindings that name none.</param>
    /// <param name="before">Its earlier bindings. A port that was chosen for it stays the same while it runs.</param>
    public static List<PortBinding> Claim(
        HostPorts ports, string ownerId, ContainerRecord container, IPAddress backend, string defaultIp, IReadOnlyList<PortBinding> before)
    {
        List<PortBinding> bound = [];
        var (earlier, taken) = (before.ToLookup(old => (old.ContainerPort, old.Protocol)), new HashSet<PortBinding>());
        try
        {
            ports.Claim(new PortOwner(ownerId, $"container {container.Name}", ClaimKind.Exclusive), free =>
            {
                foreach (var port in container.Config.Host.Ports.Where(IsFixed))
                {
                    free.Reserve(ProtocolOf(port), port.HostPort);
                }

                foreach (var port in container.Config.Host.Ports
                    .Select(port => port.HostIp.Length > 0 ? port : port with { HostIp = defaultIp }))
                {
                    bound.Add(IsFixed(port) ? port : port with { HostPort = Earlier(port) ?? Choose(port, free), LastHostPort = 0 });
                    taken.Add(bound[^1]);
                }

                return IPv6Bindings.AsScopes(bound.Select(port =>
                    new PublishedPort(ProtocolOf(port), port.HostPort, [new PortBackend(backend, port.ContainerPort)])
                    {
                        HostIp = AddressOf(port, container.IsRunning),
                    }));
            });
            return bound;
        }
        catch (OverlayException e)
        {
            throw new ContainerException(
                $"driver failed programming external connectivity on endpoint {container.Name}: {e.Message}", ContainerError.NotStarted, e);
        }

        ushort? Earlier(PortBinding port) =>
            earlier[(port.ContainerPort, port.Protocol)].FirstOrDefault(old => !taken.Contains(old))?.HostPort;
    }

    /// <summary>
    /// The host address of the default bridge's bindings that name none; empty for all. A running container keeps the one that it has,
    /// so a restart of the daemon with another setting neither closes its ports nor opens them to more clients.
    /// </summary>
    /// <param name="wanted">The container's bindings, as it was created.</param>
    /// <param name="bound">The same bindings as they are published on the default bridge; empty if they are not.</param>
    /// <param name="setting">The daemon's setting.</param>
    /// <exception cref="ContainerException">The host does not have that address.</exception>
    public static string DefaultIpOnBridge(IReadOnlyList<PortBinding> wanted, IReadOnlyList<PortBinding> bound, IPAddress? setting)
    {
        if (wanted.Zip(bound).FirstOrDefault(pair => pair.First.HostIp.Length == 0).Second is { } published)
        {
            return published.HostIp;
        }

        if (setting is null || wanted.All(port => port.HostIp.Length > 0))
        {
            return "";
        }

        return ProblemOf(setting) is { } problem ? throw new ContainerException(problem, ContainerError.NotStarted) : $"{setting}";
    }

    /// <summary>The ports that a new container has chosen itself, as the host's firewall sees them.</summary>
    public static List<ExposedPort> Exposed(ContainerRecord container) =>
    [
        .. from port in container.Config.Host.Ports.Where(IsFixed)
           select new ExposedPort(
               new PortOwner(container.Id, $"container {container.Name}", ClaimKind.Exclusive), new HostPort(port.Protocol, port.HostPort),
               port.HostIp is not ("0.0.0.0" or "::") && IPAddress.TryParse(port.HostIp, out var address) ? address : null, Scope: null),
    ];

    /// <summary>Why no port can be published on the address of the daemon's setting; null if one can.</summary>
    public static string? ProblemOf(IPAddress setting) => IPAddress.IsLoopback(setting) || IPv6Bindings.IsOfHost(setting) ? null
        : $"a port cannot be published on {setting}: it is no address of this host. Correct the daemon's setting \"ip\"";

    private static bool IsFixed(PortBinding port) => port is { HostPort: > 0, LastHostPort: 0 };

    private static ushort Choose(PortBinding port, FreePorts free) =>
        port.HostPort == 0 ? free.Next(ProtocolOf(port)) : free.Next(ProtocolOf(port), port.HostPort, port.LastHostPort);

    public static ProtocolType ProtocolOf(PortBinding port) => port.Protocol switch
    {
        "udp" => ProtocolType.Udp,
        "sctp" => PublishedPort.Sctp,
        _ => ProtocolType.Tcp,
    };

    private static IPAddress? AddressOf(PortBinding port, bool isRunning)
    {
        var address = port.HostIp is "" or "0.0.0.0" or "::" ? null
            : IPAddress.TryParse(port.HostIp, out var given) ? given
            : throw new ContainerException($"invalid IP address for a published port: {port.HostIp}");
        return IPv6Bindings.IsIPv6(address) && !isRunning && !IPv6Bindings.IsOfHost(address!)
            ? throw new ContainerException($"a port cannot be published on {address}: it is no address of this host")
            : address;
    }
}
