using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Ports;

/// <summary>What <see cref="HostPorts"/> needs of the host. It is called under that one's lock.</summary>
internal interface IPortKernel
{
    /// <summary>Whether an earlier process has left its tables, which may publish ports.</summary>
    bool HasTables();

    /// <summary>A new <see cref="PortProbe.Check"/>.</summary>
    Func<GuardedPort, PortObstacle?, PortObstacle?> NewProbe();

    /// <summary>Publishes these ports and no others. Returns those that another program has on IPv6.</summary>
    IReadOnlyList<GuardedPort> Publish(IReadOnlyList<PublishedPort> ports);
}
