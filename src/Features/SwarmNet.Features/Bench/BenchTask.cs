using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;

namespace SwarmNet.Features.Bench;

/// <summary>A task that has the sandbox of any other task, and no container. The daemon's threads send and receive in it.</summary>
/// <param name="task">The task.</param>
/// <param name="network">The node's network.</param>
/// <param name="namespaces">Where the path of its network namespace is registered, by the task's ID.</param>
internal sealed class BenchTask(SwarmTask task, INodeNetwork network, ConcurrentDictionary<string, string> namespaces) : ITaskController
{
    /// <summary>Marks these tasks. No registry can have this image.</summary>
    public const string Image = "swarmnet.invalid/bench:builtin";

    public ContainerStatus? ContainerStatus => null;

    public PortStatus? PortStatus => null;

    public Task UpdateAsync(SwarmTask task, CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        var containerId = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(task.Id)));
        try
        {
            namespaces[task.Id] = (await network.CreateSandboxAsync(task, containerId, cancellationToken)).NamespacePath;
        }
        catch (TaskException)
        {
            await ShutdownAsync(CancellationToken.None);
            throw;
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => network.EnableServiceAsync(task.Id, cancellationToken);

    public async Task<int> WaitAsync(CancellationToken cancellationToken)
    {
        // A task that an earlier daemon started ends, because its run has lost this node.
        await (namespaces.ContainsKey(task.Id) ? Task.Delay(Timeout.Infinite, cancellationToken) : ShutdownAsync(cancellationToken));
        return 0;
    }

    public async Task ShutdownAsync(CancellationToken cancellationToken)
    {
        namespaces.TryRemove(task.Id, out _);
        await network.DisableServiceAsync(task.Id, cancellationToken);
        await network.RemoveSandboxAsync(task.Id, cancellationToken);
    }

    public Task RemoveAsync(CancellationToken cancellationToken) => ShutdownAsync(cancellationToken);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
