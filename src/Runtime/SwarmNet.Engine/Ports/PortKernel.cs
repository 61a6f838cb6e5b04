using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Counting;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Ports;

/// <summary>The kernel's tables for published ports, of both families. They are opened at the first write. Thread-safe.</summary>
internal sealed class PortKernel(HostEdgeOptions options, Func<HostGateway> gateway) : IPortKernel, IAsyncDisposable
{
    // The counters decide whether packets may take the flow table.
    private static readonly string[] _tables =
    [
        RoutingMesh.TableName, RoutingMesh.UserTableName, RoutingMesh.FlowsTableName, RoutingMesh.ScopesTableName, PortCounters.TableName,
        RoutingMesh.IngressTableName, RoutingMesh.RepliesTableName,
    ];

    private readonly Lock _lock = new();
    private readonly RoutingMeshOptions _meshOptions = new() { IngressInterface = options.IngressInterface, SharesWalks = true };
    private RoutingMesh? _mesh;
    private IPv6Mesh? _mesh6;
    private FastPath? _fastPath;
    private volatile TrackingWatch? _tracking;
    private ushort? _tunnelPort;

    // The ports whose IPv6 side failed, until a repair succeeds.
    private IReadOnlyList<PublishedPort>? _lackingIPv6;

    /// <summary>False in a user namespace whose kernel forbids rewriting packets there. Only ports on an overlay need that.</summary>
    public static bool CanReachOverlay =>
        !HostEdge.IsInUserNamespace || NfTablesProbe.Capabilities.WhyNot(NfFeature.PayloadWrite) is null;

    /// <summary>Gets the ports after each write.</summary>
    public Action<IReadOnlyList<PublishedPort>>? Published { get; init; }

    /// <summary>How full the host's connection tracking table is; null before the tables are opened.</summary>
    public TableUsage? Tracking => _tracking?.Usage;

    private RoutingMesh Mesh => _mesh ??= OpenMesh();

    private IPv6Mesh Mesh6 => _mesh6 ??= new IPv6Mesh(_meshOptions);

    public bool HasTables()
    {
        try
        {
            using var socket = NfTablesSocket.Open();
            return socket.FindTable(new NfTable(NfFamily.Ip, RoutingMesh.TableName)) is not null;
        }
        catch (Exception e) when (e is NetlinkException or LinuxException)
        {
            // Without nf_tables there are none. The first port that is published says what is missing.
            return false;
        }
    }

    public Func<GuardedPort, PortObstacle?, PortObstacle?> NewProbe() => new PortProbe().Check;

    public IReadOnlyList<GuardedPort> Publish(IReadOnlyList<PublishedPort> ports)
    {
        lock (_lock)
        {
            Mesh.SetPorts(ports);
            Published?.Invoke(ports);
            return PublishIPv6(ports);
        }
    }

    /// <inheritdoc cref="RoutingMesh.UseIngressInterface"/>
    public void UseIngressInterface()
    {
        lock (_lock)
        {
            _mesh?.UseIngressInterface();
        }
    }

    /// <inheritdoc cref="RoutingMesh.UseFastPath"/>
    public void UseFastPath(FastPath? path)
    {
        lock (_lock)
        {
            _mesh?.UseFastPath(path);
            _fastPath = path;
        }
    }

    /// <inheritdoc cref="TrackingPolicy.SetTunnelPort"/>
    public void SetTunnelPort(ushort port)
    {
        lock (_lock)
        {
            _tracking?.SetTunnelPort(port);
            _tunnelPort = port;
        }
    }

    /// <inheritdoc cref="HostEdge.Examine"/>
    public void Examine(bool repair, Func<string, bool> concerns, Action<string, Func<IReadOnlyList<Repair>>> examine)
    {
        lock (_lock)
        {
            if (_mesh is { } mesh && _tables.Any(concerns))
            {
                examine("mesh", () => mesh.Repair(inspectOnly: !repair));
                _ = repair && _lackingIPv6 is { } ports ? PublishIPv6(ports) : null;
                examine("mesh of IPv6", () => _mesh6?.Repair(inspectOnly: !repair) ?? []);
            }

            if (_tracking is { } tracking && concerns(TrackingPolicy.TableName))
            {
                examine("mesh", () => tracking.Repair(inspectOnly: !repair));
            }
        }
    }

    /// <summary>Removes the tables, also those of an earlier process.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            Mesh.Delete();
            Mesh.Dispose();
            _mesh = null;
            _tracking?.Delete();
            _tracking = null;
            Mesh6.Delete();
        }
    }

    /// <summary>The tables keep forwarding.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_mesh6 is { } mesh6)
        {
            await mesh6.DisposeAsync().ConfigureAwait(false);
        }

        _mesh?.Dispose();
        _tracking?.Dispose();
    }

    private RoutingMesh OpenMesh()
    {
        var mesh = RoutingMesh.Open(_meshOptions with { LocalSources = [gateway().Subnet], IsolatesIngress = CanReachOverlay });
        mesh.UseFastPath(_fastPath);
        _tracking ??= new TrackingWatch(_meshOptions, options.Problems);
        if (_tunnelPort is { } port)
        {
            _tracking.SetTunnelPort(port);
        }

        return mesh;
    }

    /// <summary>What goes wrong on the host's IPv6 addresses takes no port from IPv4.</summary>
    private IReadOnlyList<GuardedPort> PublishIPv6(IReadOnlyList<PublishedPort> ports)
    {
        const string Source = "ports/ipv6";
        try
        {
            var taken = Mesh6.SetPorts(ports);
            _tracking?.SetProxiedPorts(Mesh6.ProxiedPorts);
            gateway().SetIPv6Ports(ports.Where(port => !taken.Contains(new GuardedPort(port.Protocol, port.Port))));
            options.Problems.Set(Source);
            _lackingIPv6 = null;
            return taken;
        }
        catch (Exception e) when (e is NetlinkException or LinuxException)
        {
            _lackingIPv6 = ports;
            options.Problems.Set(Source, new NodeProblem
            {
                Kind = NodeProblem.Types.Area.Port,
                Subject = "published ports",
                Text = $"they may not answer over IPv6: {e.Message}",
                Remedy = "this is tried again by itself; `swarm doctor` shows what the kernel lacks",
                AffectsAllTasks = true,
            });
            return [];
        }
    }
}
