using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Networks;
using SwarmNet.Netlink;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Protocol;
using MeshPort = SwarmNet.Overlay.Mesh.PublishedPort;

namespace SwarmNet.Agent.Network;

/// <summary>How clients reach a task: through the routing mesh, and at ports that it publishes on its own node (mode=host).</summary>
internal sealed partial class TaskPorts(HostEdge edge, ILogger logger)
{
    /// <summary>Lets a task see its clients' own addresses: what it answers goes back through the node that was asked.</summary>
    public void ShowSources(SandboxState sandbox, SwarmTask task, OverlayState ingress, LocalEndpoint endpoint)
    {
        try
        {
            sandbox.ReturnPath = ReturnPath.Open(new ReturnPathOptions
            {
                Namespace = sandbox.Namespace,
                InterfaceName = endpoint.InterfaceName,
                Address = endpoint.Address,
                Subnet = ingress.Overlay.Options.Subnet,
                Ports = [.. endpoint.Service?.Ports.Select(p => new ServedPort((ProtocolType)p.Protocol, p.Published, p.Target)) ?? []],
                Memory = MemoryOf(task),
            });
            endpoint.ShowsSource = true;
        }
        catch (NetlinkException e)
        {
            // The kernel lacks something. The mesh works all the same, with the nodes' addresses as sources.
            LogSourceHidden(sandbox.TaskId, e.Message);
        }
    }

    /// <summary>Sockets' marks, unless the task may have a use of its own for marks, or pass its clients on to others.</summary>
    public static ReturnMemory MemoryOf(SwarmTask task) => task.Spec?.Container is { } container
        && (!TaskBalancers.HasOnlySockets(container) || container.Sysctls.Keys.Any(name => name.Contains("fwmark", StringComparison.Ordinal)))
            ? ReturnMemory.ConnectionMarks
            : ReturnMemory.Sockets;

    /// <summary>Publishes a task's host-mode ports on this node; null when it has none.</summary>
    public PortStatus? PublishHostPorts(SwarmTask task, string taskName, IPAddress backend)
    {
        var wanted = task.Endpoint?.Ports.Where(p => p.PublishMode == PublishMode.Host && p.Protocol is PortProtocol.Tcp or PortProtocol.Udp or PortProtocol.Sctp).ToList() ?? [];
        if (wanted.Count == 0)
        {
            return null;
        }

        var status = new PortStatus();
        var ports = new List<MeshPort>();
        foreach (var port in wanted)
        {
            var protocol = (ProtocolType)LocalEndpoint.ProtocolNumber(port.Protocol);
            var published = port.PublishedPort != 0 ? (ushort)port.PublishedPort : edge.FreePort(protocol, ports);
            ports.Add(new MeshPort(protocol, published, [new PortBackend(backend, (ushort)port.TargetPort)]) { Scope = ScopeCodec.Of(port) });
            var bound = port.Clone();
            bound.PublishedPort = published;
            status.Ports.Add(bound);
        }

        try
        {
            edge.Publish(task.Id, ports);
        }
        catch (OverlayException e)
        {
            throw new TaskException($"driver failed programming external connectivity on endpoint {taskName}: {e.Message}", inner: e);
        }

        return status;
    }

    [LoggerMessage(3009, LogLevel.Warning, "Task {TaskId} sees nodes' addresses instead of its clients': {Reason}")]
    private partial void LogSourceHidden(string taskId, string reason);
}
