using System.Net;
using SwarmNet.Agent.Network;
using SwarmNet.Engine.Networks;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor;

/// <summary>
/// The network of tasks that are on the host's (<c>--network host</c>): no namespace, no addresses, no names of services; resolver and hosts file are the host's.
/// </summary>
internal sealed class HostNetwork(ContainerSpec.Types.DNSConfig? dns = null) : INodeNetwork
{
    /// <summary>Whether the task is attached to the swarm's object for the network <c>host</c> of every node.</summary>
    public static bool IsOf(SwarmTask task) => task.Networks.Any(attachment => attachment.Network?.Spec?.DriverConfig?.Name == "host");

    /// <inheritdoc />
    public Task<TaskSandbox> CreateSandboxAsync(SwarmTask task, string containerId, CancellationToken cancellationToken)
    {
        var resolver = ContainerResolver.ReadHost("/etc/resolv.conf").With(task.Spec.Container.DnsConfig.Or(dns)).ToText();
        return Task.FromResult(new TaskSandbox("", [], resolver, null) { HostAddress = IPAddress.Loopback });
    }

    /// <inheritdoc />
    public Task EnableServiceAsync(string taskId, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public Task DisableServiceAsync(string taskId, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public Task<bool> ConfirmDisabledAsync(string taskId, CancellationToken patience) => Task.FromResult(true);

    /// <inheritdoc />
    public Task RemoveSandboxAsync(string taskId, CancellationToken cancellationToken) => Task.CompletedTask;
}
