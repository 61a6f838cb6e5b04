using System.Collections;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Counting;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Keeps a <see cref="MeshAcceleration"/> for as long as a mesh can have one. As with <see cref="FlowOffload"/>, that is not while the
/// owner's table has rules or <see cref="PortCounters"/> counts bytes. Not thread-safe.
/// </summary>
internal sealed class MeshFastPath(RoutingMeshOptions options, NfTablesSocket socket) : IDisposable
{
    private FastPath? _path;
    private BitArray? _ports;

    public MeshAcceleration? Active { get; private set; }

    public void Use(FastPath? path)
    {
        _path = path;
        Follow();
    }

    public void SetPorts(IReadOnlyList<PublishedPort> ports)
    {
        _ports = MeshAcceleration.PortsOf(ports) is var suitable && suitable.HasAnySet() ? suitable : null;
        if (Active is not null && _ports is not null)
        {
            Active.Ports = _ports;
        }
        else
        {
            Follow();
        }
    }

    /// <summary>That the host has another ingress interface, or other wishes, than before is no repair.</summary>
    public List<Repair> Repair(bool inspectOnly) => FastPath.Explained<List<Repair>>(() =>
    {
        LinkEntry? ingress = WantedLink();
        bool isWanted = ingress is not null && Active?.Path == _path && Active!.Serves(ingress);
        string? damage = isWanted ? Active!.FindDamage() : null;
        if (!inspectOnly && (!isWanted || damage is not null))
        {
            Dispose();
            Active = ingress is null ? null : new MeshAcceleration(_path!, ingress, _ports!);
        }

        return damage is null ? [] : [new Repair("fast path of published ports", damage)];
    });

    /// <summary>Starts or stops the acceleration. Ports are published without it if that fails; the next repair says why.</summary>
    public void Follow()
    {
        try
        {
            Repair(inspectOnly: false);
        }
        catch (OverlayException)
        {
            // Repair tries again, and throws.
        }
    }

    public void Dispose()
    {
        using (Active)
        {
            Active = null;
        }
    }

    private LinkEntry? WantedLink()
    {
        if (_path is null || _ports is null || UserRules.AreUsed(socket, NfFamily.Ip) || PortCounters.CountsBytes(socket))
        {
            return null;
        }

        using Rtnetlink links = Rtnetlink.Open(options.Namespace);
        return links.FindLink(options.IngressInterface) is { Kind: "veth" } link ? link : null;
    }
}
