namespace SwarmNet.Engine.Containers;

/// <summary>Gives the containers that people run their networks. All calls are idempotent, also across restarts of the program.</summary>
public interface IContainerNetworks
{
    /// <summary>Makes a container's network ready for its first instruction, or takes up the one that it has.</summary>
    /// <exception cref="ContainerException">There is no such network, or an address or port is taken.</exception>
    Task<Sandbox> JoinAsync(ContainerRecord container, CancellationToken cancellationToken);

    /// <summary>Brings the network of a container that runs in line with its changed configuration.</summary>
    /// <exception cref="ContainerException">As for <see cref="JoinAsync"/>. A call with the configuration of before undoes what was done.</exception>
    Task<Sandbox> ChangeAsync(ContainerRecord container, CancellationToken cancellationToken);

    /// <summary>Called before a container starts in the network namespace of another, whose id is given.</summary>
    Task ShareAsync(string containerId, ContainerRecord sidecar, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Removes what it has of networks; nothing when there is nothing.</summary>
    Task LeaveAsync(string containerId, CancellationToken cancellationToken);
}
