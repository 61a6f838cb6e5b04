using System.Collections.Concurrent;
using System.Net;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>A node network whose sandboxes are namespaces with loopback only, and which notes what it was told.</summary>
internal sealed class EmptyNodeNetwork(string folder) : INodeNetwork
{
    public ConcurrentQueue<string> Calls { get; } = new();

    public int FailuresLeft { get; set; }

    public IPAddress? HostAddress { get; set; } = IPAddress.Parse("10.9.8.1");

    /// <summary>Called between a container's preparation and its start.</summary>
    public Action? Creating { get; set; }

    public Task<TaskSandbox> CreateSandboxAsync(SwarmTask task, string containerId, CancellationToken cancellationToken)
    {
        Calls.Enqueue("create " + task.Id);
        if (FailuresLeft > 0)
        {
            FailuresLeft--;
            throw new TaskException("node is missing network attachments, ip addresses may be exhausted");
        }

        Creating?.Invoke();
        var sandbox = new TaskSandbox(Ensure(task.Id), [IPAddress.Parse("10.9.8.7")], "nameserver 127.0.0.11\n", null);
        return Task.FromResult(sandbox with { HostAddress = HostAddress });
    }

    public Task<string?> CreateNamespaceAsync(string taskId, CancellationToken cancellationToken) =>
        Task.FromResult<string?>(Ensure(taskId));

    public Task EnableServiceAsync(string taskId, CancellationToken cancellationToken)
    {
        Calls.Enqueue("enable " + taskId);
        return Task.CompletedTask;
    }

    public Task DisableServiceAsync(string taskId, CancellationToken cancellationToken)
    {
        Calls.Enqueue("disable " + taskId);
        return Task.CompletedTask;
    }

    public Task RemoveSandboxAsync(string taskId, CancellationToken cancellationToken)
    {
        Calls.Enqueue("remove " + taskId);
        if (File.Exists(Path.Combine(folder, taskId)))
        {
            NetworkNamespace.Delete(Path.Combine(folder, taskId));
        }

        return Task.CompletedTask;
    }

    private string Ensure(string taskId)
    {
        Directory.CreateDirectory(folder);
        var path = Path.Combine(folder, taskId);
        if (!File.Exists(path))
        {
            NetworkNamespace.Create(path).Dispose();
        }

        return path;
    }
}
