using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using SwarmNet.Linux;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;

/// <summary>This host's containers: their addresses, their interfaces on the overlay and for egress, and their published ports.</summary>
internal sealed class Containers : IDisposable
{
    private const string EgressInterface = "egress0";

    private readonly Lock _lock = new();
    private readonly string _file;
    private readonly OverlayNetwork _overlay;
    private readonly AddressPool _pool;
    private readonly HostGateway _gateway = HostGateway.Open(new());
    private readonly RoutingMesh _mesh = RoutingMesh.Open(new() { IngressInterface = "swarm_ingress" });
    private readonly List<Container> _all;

    /// <summary>
    /// Adopts the containers of an earlier agent. Attaching them again interrupts nothing, and puts them on the fast path.
    /// </summary>
    public Containers(string file, OverlayNetwork overlay, IPv4Prefix prefix)
    {
        (_file, _overlay, _pool, _all) = (file, overlay, new AddressPool(prefix), Agent.Load<List<Container>>(file));
        if (_all.Find(container => !prefix.Contains(container.Ip)) is { } outside)
        {
            throw new ArgumentException($"A container has the address {outside.Address}: keep the prefix until it is gone.");
        }

        _pool.Reserve(Agent.Subnet.First);
        _all.ForEach(container => _pool.Reserve(container.Ip));
        foreach (var container in _all)
        {
            // One without an egress address is an ADD that the earlier agent did not finish.
            using var ns = container.Egress is null ? null : container.TryOpen();
            try
            {
                container.Egress = ns is null ? null : Attach(container, ns);
            }
            catch (OverlayException error)
            {
                Console.Error.WriteLine($"The container {container.Request.ContainerId} stays as it is: {error.Message}");
            }
        }

        _all.FindAll(container => container.Egress is null).ForEach(Remove);
        Commit();
    }

    public JsonObject Handle(Request request)
    {
        lock (_lock)
        {
            var known =
                _all.Find(other => (other.Request.ContainerId, other.Request.Interface) == (request.ContainerId, request.Interface));
            switch (request.Command, known)
            {
                case ("ADD", _):
                    return Add(request);
                case ("CHECK", _):
                    Check(known ?? throw new CniException(3, $"The container {request.ContainerId} is not attached."));
                    return [];
                case ("DEL", not null):
                    Remove(known);
                    return [];
                case ("DEL", null):
                    return [];
                default:
                    throw new CniException(4, "CNI_COMMAND must be ADD, DEL, CHECK or VERSION.");
            }
        }
    }

    /// <summary>Also removes the containers whose namespaces went without a DEL.</summary>
    public IReadOnlyList<Repair> Repair()
    {
        lock (_lock)
        {
            foreach (var container in _all.ToList())
            {
                using var ns = container.TryOpen();
                if (ns is null)
                {
                    Remove(container);
                }
            }

            return [.. _gateway.Repair(), .. _mesh.Repair()];
        }
    }

    public void Dispose()
    {
        _mesh.Dispose();
        _gateway.Dispose();
    }

    private JsonObject Add(Request request)
    {
        using var ns = NetworkNamespace.Open(request.NamespacePath);
        if (ns.Id == NetworkNamespace.HomeId || _all.Exists(other => other.Cookie == ns.Cookie))
        {
            throw new CniException(4, $"CNI_NETNS names the host's namespace, or one that is attached already: {ns.Path}.");
        }

        var address = request.Address is null ? _pool.Allocate()
            : IPAddress.TryParse(request.Address, out var wanted) && _pool.Reserve(wanted) ? wanted
            : throw new CniException(4, $"The address {request.Address} is in use, or outside of this host's prefix.");
        var container = new Container(request, $"{address}", ns.Cookie);
        _all.Add(container);
        try
        {
            Agent.Save(_file, _all);
            container.Egress = Attach(container, ns);
            Commit();
        }
        catch
        {
            Remove(container);
            throw;
        }

        return new()
        {
            ["interfaces"] =
                new JsonArray(Interface(request.Interface, address), Interface(EgressInterface, IPAddress.Parse(container.Egress))),
            ["ips"] = new JsonArray(new JsonObject { ["address"] = $"{address}/{Agent.Subnet.Length}", ["interface"] = 0 }),
            ["routes"] = new JsonArray(new JsonObject { ["dst"] = "0.0.0.0/0", ["gw"] = $"{_gateway.Gateway}" }),
        };

        JsonObject Interface(string name, IPAddress ip) =>
            new() { ["name"] = name, ["mac"] = $"{OverlayNetwork.MacOf(ip)}", ["sandbox"] = ns.Path };
    }

    /// <returns>The egress address.</returns>
    private string Attach(Container container, NetworkNamespace ns)
    {
        _overlay.AttachEndpoint(ns, container.Request.Interface, container.Ip);

        // The fast path delivers only to endpoints that route nothing on.
        ns.SetSysctl("net.ipv4.ip_forward", "0");
        _overlay.DeclareNoForwarding(container.Ip);
        return $"{_gateway.Attach(ns, EgressInterface)}";
    }

    private void Check(Container container)
    {
        using var ns = container.TryOpen() ?? throw new CniException(3, $"The namespace {container.Request.NamespacePath} is gone.");
        Repair[] faults =
        [
            .. _overlay.RepairEndpoint(ns, container.Request.Interface, container.Ip, inspectOnly: true),
            .. _gateway.RepairAttached(ns, EgressInterface, IPAddress.Parse(container.Egress!), inspectOnly: true),
        ];
        if (faults.Length > 0)
        {
            throw new CniException(100, string.Join("; ", faults.Select(fault => $"{fault}")));
        }
    }

    private void Remove(Container container)
    {
        _overlay.DetachEndpoint(container.Ip);
        if (container.Egress is not null)
        {
            _gateway.Detach(IPAddress.Parse(container.Egress));
        }

        _all.Remove(container);
        _pool.Release(container.Ip);
        Commit();
    }

    // The runtime holds the published ports with sockets of its own, as Podman's conmon does.
    private void Commit()
    {
        _mesh.SetPorts(
        [
            .. from container in _all
               where container.Egress is not null
               from port in container.Request.Ports
               select new PublishedPort(ProtocolOf(port), port.HostPort, [new(IPAddress.Parse(container.Egress!), port.ContainerPort)])
               {
                   HostIp = port.HostIp is null or "" or "0.0.0.0" ? null : IPAddress.Parse(port.HostIp),
                   IsReserved = true,
               },
        ]);
        Agent.Save(_file, _all);
    }

    private static ProtocolType ProtocolOf(PortMapping port) => port.Protocol?.ToLowerInvariant() switch
    {
        null or "tcp" => ProtocolType.Tcp,
        "udp" => ProtocolType.Udp,
        "sctp" => PublishedPort.Sctp,
        _ => throw new CniException(7, $"The protocol of port {port.HostPort} must be tcp, udp or sctp."),
    };

    /// <param name="Request">Its ADD.</param>
    /// <param name="Address">On the overlay.</param>
    /// <param name="Cookie">Tells its namespace from a later one at the same path.</param>
    private sealed record Container(Request Request, string Address, ulong Cookie)
    {
        public string? Egress { get; set; }

        internal IPAddress Ip => IPAddress.Parse(Address);

        /// <summary>Null when its namespace is gone.</summary>
        public NetworkNamespace? TryOpen()
        {
            try
            {
                var ns = NetworkNamespace.Open(Request.NamespacePath);
                if (ns.Cookie == Cookie)
                {
                    return ns;
                }

                ns.Dispose();
                return null;
            }
            catch (LinuxException error) when (error.Errno is Errno.ENOENT or Errno.EINVAL)
            {
                return null;
            }
        }
    }
}
