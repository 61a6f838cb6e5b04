using System.Net;
using SwarmNet.Linux;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Policy;

namespace SwarmNet.Agent.Network.Policy;

/// <summary>The ports of one sandbox, and their guards. It outlasts a failed adoption, after which the container still runs.</summary>
/// <param name="namespacePath">The sandbox's namespace.</param>
/// <param name="service">Its service's name; null for a standalone container.</param>
internal sealed class SandboxPorts(string namespacePath, string? service) : IDisposable
{
    private readonly HashSet<Port> _ports = [];
    private NetworkNamespace? _namespace;

    /// <summary>Why a guard is not in place; null if all are.</summary>
    public string? Failure { get; set; }

    public void Add(OverlayNetwork network, IPAddress address, IPAddress? address6) => _ports.Add(new(network, null, address, address6));

    public void Add(HostGateway gateway, IPAddress address) => _ports.Add(new(null, gateway, address, gateway.IPv6Of(address)));

    public bool IsProtectedBy(AssignedPolicy assigned) =>
        _ports.Any(port => assigned.Protects(service, port.Network?.Options.Id, port.Network?.Options.IsIngress == true));

    /// <param name="kernel">The host's policy.</param>
    /// <param name="assigned">Null while it is unknown: the ports stay as an earlier daemon has left them.</param>
    /// <param name="releases">Which half of the change: remove the guards that are not wanted, or set the others.</param>
    public void Follow(NetworkPolicy kernel, AssignedPolicy? assigned, bool releases)
    {
        foreach (var port in _ports)
        {
            var mode = assigned?.GuardOf(service, port.Network?.Options.Id)
                ?? (port.Network is null ? kernel.GetGuard(port.Gateway!, port.Address) : kernel.GetGuard(port.Network, port.Address));
            if (releases && mode == PolicyMode.Allow)
            {
                Release(kernel, port);
            }
            else if (!releases && mode != PolicyMode.Allow)
            {
                Guard(kernel, port, mode);
            }
        }
    }

    public void Release(NetworkPolicy kernel) => _ports.ToList().ForEach(port => Release(kernel, port));

    public void Dispose() => _namespace?.Dispose();

    private static void Release(NetworkPolicy kernel, Port port)
    {
        if (port.Network is null)
        {
            kernel.Release(port.Gateway!, port.Address);
        }
        else
        {
            kernel.Release(port.Network, port.Address);
        }
    }

    private void Guard(NetworkPolicy kernel, Port port, PolicyMode mode)
    {
        var endpoint = new GuardedEndpoint(_namespace ??= NetworkNamespace.Open(namespacePath), port.Address, service)
        {
            Address6 = port.Address6,
            IsAudit = mode == PolicyMode.Audit,
            MayBeUnlisted = true,
        };
        if (port.Network is null)
        {
            kernel.Guard(port.Gateway!, endpoint);
        }
        else
        {
            kernel.Guard(port.Network, endpoint);
        }
    }

    /// <summary>Gives up an address that a newer sandbox has got, so that this one's removal does not release the new port.</summary>
    public void Yield(OverlayNetwork network, IPAddress address) =>
        _ports.RemoveWhere(port => port.Network == network && port.Address.Equals(address));

    private sealed record Port(OverlayNetwork? Network, HostGateway? Gateway, IPAddress Address, IPAddress? Address6);
}
