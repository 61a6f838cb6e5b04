using System.Net;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>The network of this node, seen by the executor: one sandbox (network namespace) per task.</summary>
public interface INodeNetwork
{
    /// <summary>
    /// Makes the task's sandbox ready for its first instruction: namespace, one interface per overlay network, the gateway
    /// interface, host-mode ports, load balancer, DNS. Idempotent: after a daemon restart it adopts what is there.
    /// Throws <see cref="Tasks.TaskException"/> with a sentence for the user.
    /// </summary>
    Task<TaskSandbox> CreateSandboxAsync(SwarmTask task, string containerId, CancellationToken cancellationToken);

    /// <summary>
    /// Creates the empty namespace that <see cref="CreateSandboxAsync"/> will fill, and returns its path; null if this network cannot.
    /// <see cref="RemoveSandboxAsync"/> removes it.
    /// </summary>
    Task<string?> CreateNamespaceAsync(string taskId, CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    /// <summary>
    /// Returns when the task's first packet will be answered: the other nodes on its networks know where it is, and this node knows their
    /// endpoints. Nodes that are silent delay it by a limited time, and cause no exception.
    /// </summary>
    Task IntroduceAsync(string taskId, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// Returns when the network policy is in force on the task's sandbox, so that its container may start. Throws
    /// <see cref="Tasks.TaskException"/> if a rule protects the task and this node cannot enforce it.
    /// </summary>
    Task ProtectAsync(string taskId, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The task starts: on its stack's own networks, it stands in while its service has no healthy task.</summary>
    Task AnnounceStartAsync(string taskId, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The task runs (healthy): enter it into service discovery and load balancing everywhere.</summary>
    Task EnableServiceAsync(string taskId, CancellationToken cancellationToken);

    /// <summary>After <see cref="EnableServiceAsync"/>: waits until every node on the task's networks balances to it.</summary>
    /// <param name="taskId">The task.</param>
    /// <param name="patience">Ends the waiting, without an exception.</param>
    Task ConfirmEnabledAsync(string taskId, CancellationToken patience) => Task.CompletedTask;

    /// <summary>The task is about to stop: take it out of service discovery and load balancing everywhere; returns once announced.</summary>
    Task DisableServiceAsync(string taskId, CancellationToken cancellationToken);

    /// <summary>After <see cref="DisableServiceAsync"/>: waits until every node that balances to the task has said that it does so no more.</summary>
    /// <param name="taskId">The task.</param>
    /// <param name="patience">Ends the waiting, without an exception.</param>
    /// <returns>False when some have not, or cannot.</returns>
    Task<bool> ConfirmDisabledAsync(string taskId, CancellationToken patience) => Task.FromResult(false);

    /// <summary>The TCP connections that others have made to the task, and on which it has yet to say or deliver something; null when that cannot be told.</summary>
    int? CountConnections(string taskId) => null;

    /// <summary>Removes the sandbox; networks whose last task this was are torn down. Unknown tasks are ignored.</summary>
    Task RemoveSandboxAsync(string taskId, CancellationToken cancellationToken);
}

/// <summary>A task's network as its container sees it.</summary>
/// <param name="NamespacePath">Path of the network namespace, for the OCI bundle; empty for the host's.</param>
/// <param name="Addresses">The task's own addresses, overlay networks first; for /etc/hosts.</param>
/// <param name="ResolvConf">Contents of /etc/resolv.conf.</param>
/// <param name="Ports">Host-mode ports actually bound; null when there are none.</param>
public sealed record TaskSandbox(string NamespacePath, IReadOnlyList<IPAddress> Addresses, string ResolvConf, PortStatus? Ports)
{
    /// <summary>Where the task reaches its host (Docker's <c>host-gateway</c>); null when it cannot.</summary>
    public IPAddress? HostAddress { get; init; }

    /// <summary>Addresses that this node chose itself, in CIDR notation by the network's id: no manager knows them.</summary>
    public IReadOnlyDictionary<string, string> OwnAddresses { get; init; } = new Dictionary<string, string>();
}
