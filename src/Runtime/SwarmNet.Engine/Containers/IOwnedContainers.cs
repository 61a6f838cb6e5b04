using SwarmNet.Engine.Images;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Containers that belong to a program, such as a swarm's tasks: it names itself their owner, gives them their networks and starts them. Those of <see cref="ContainerEngine"/>,
/// or of another engine on this host. Methods throw <see cref="ContainerException"/>.
/// </summary>
public interface IOwnedContainers
{
    /// <summary>Completes at the next addition or removal of a container.</summary>
    Task Changed { get; }

    /// <summary>All containers, those without an owner among them where the engine tells of these: a snapshot.</summary>
    IReadOnlyList<ContainerRecord> List();

    /// <summary>The container with that owner; null when there is none.</summary>
    ContainerRecord? OwnedBy(string owner);

    /// <summary>The container as it is now; null when there is none.</summary>
    ContainerRecord? Find(string id);

    /// <summary>Pulls an image where it is missing.</summary>
    /// <param name="name">The image.</param>
    /// <param name="registryAuth">The header <c>X-Registry-Auth</c> of whoever asks for the container; may be empty.</param>
    /// <param name="policy">When the registry is asked.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    /// <returns>What the engine calls it, for <see cref="CreateAsync"/>.</returns>
    /// <exception cref="ImageException">It is not here, and the registry does not give it.</exception>
    Task<string> EnsureImageAsync(string name, string registryAuth, PullPolicy policy, CancellationToken cancellationToken);

    /// <summary>Makes a container of an image, whatever the configuration calls that. Nothing is left of one that cannot be made.</summary>
    Task<ContainerRecord> CreateAsync(ContainerConfig config, string image, CancellationToken cancellationToken);

    /// <summary>Gives a container that does not run its network: namespace, names, name servers.</summary>
    Task ConnectAsync(string id, Sandbox sandbox, CancellationToken cancellationToken);

    /// <summary>Starts it unless it runs; returns when its first process does.</summary>
    Task StartAsync(string id, CancellationToken cancellationToken);

    /// <summary>Ends when the container has been healthy, true at once without a health check; or when it was unhealthy or has ended.</summary>
    /// <returns>False when it is not healthy.</returns>
    Task<bool> WaitUntilHealthyAsync(string id, CancellationToken cancellationToken);

    /// <summary>Ends with the container, or when its health check has failed too often.</summary>
    /// <returns>True in the second case: it may still run.</returns>
    Task<bool> WaitUntilUnhealthyAsync(string id, CancellationToken cancellationToken);

    /// <summary>Runs a further process in it to its end, without terminal, input or privileges. One that is given up on ends with the container at the latest.</summary>
    /// <returns>Its exit code, and the <see cref="OutputTail"/> of both its outputs.</returns>
    Task<(int ExitCode, string Output)> RunAsync(string id, ExecRequest request, CancellationToken cancellationToken);

    /// <summary>Stop signal, grace period (its own when null), kill; returns when its end is on record.</summary>
    Task StopAsync(string id, TimeSpan? grace, CancellationToken cancellationToken);

    /// <summary>Removes it with its anonymous volumes; one that runs only with <paramref name="force"/>, which kills it.</summary>
    Task RemoveAsync(string id, bool force, CancellationToken cancellationToken);

    /// <summary>What it wrote, by lines; ends at the end of the log, or with the container when following.</summary>
    IAsyncEnumerable<ContainerLogEntry> ReadLogAsync(string id, ContainerLogQuery query, CancellationToken cancellationToken);
}
