using System.Net;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor;

/// <summary>A health check also passes for a server that no client can reach. This compares where two versions listen. Pure.</summary>
internal static class HealthyListeners
{
    /// <summary>Sorts a task's listening sockets. If there are too many, the ports that the task is known to serve come first.</summary>
    public static TaskListeners Of(SwarmTask task, IEnumerable<IPEndPoint> sockets)
    {
        var served = ServedPorts(task);
        var ports = sockets.GroupBy(socket => (uint)socket.Port, socket => socket.Address)
            .OrderByDescending(port => served.Contains(port.Key)).ThenBy(port => port.Key)
            .ToLookup(port => port.All(IPAddress.IsLoopback), port => port.Key);
        return new TaskListeners
        {
            OpenPorts = { ports[false].Take(TaskStatusLimits.MaxListeners) },
            LoopbackPorts = { ports[true].Where(served.Contains).Take(TaskStatusLimits.MaxListeners) },
        };
    }

    /// <summary>The task's error if it has closed a port on which the version before it accepted clients; otherwise null.</summary>
    public static string? Regression(SwarmTask task, TaskListeners listeners) =>
        listeners.LoopbackPorts.Intersect(task.Lineage?.EarlierOpenPorts ?? []).FirstOrDefault() is > 0 and var port
            ? $"port {port} accepts connections only on loopback, while the version before accepted them on the task's address: "
                + "have the server listen on 0.0.0.0"
            : null;

    private static HashSet<uint> ServedPorts(SwarmTask task)
    {
        var ports = (task.Endpoint?.Spec?.Ports ?? []).Where(port => port.Protocol == PortProtocol.Tcp)
            .Select(port => port.TargetPort).ToHashSet();
        if (NetworkProbe.Of(task.Spec.Container.Labels)?.Port is { } checkedPort)
        {
            ports.Add((uint)checkedPort);
        }

        return ports;
    }
}
