using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Session;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi;

/// <summary>
/// A feature's part on a node that is in a swarm. The members are in the order of its life cycle. A part that is also an
/// <see cref="ISessionFeature"/> takes part in each session. It is disposed last, when the node starts no more tasks.
/// </summary>
internal interface INodePart : IAsyncDisposable
{
    /// <summary>Called before the node's network and its tasks start.</summary>
    Task StartAsync() => Task.CompletedTask;

    /// <summary>Changes how tasks run. A node that only removes an earlier daemon's tasks calls this and nothing else.</summary>
    ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network) => options;

    /// <summary>Called once the node runs. What it returns is disposed before the session, the worker and gossip stop.</summary>
    IAsyncDisposable? Attach(RunningNode node) => null;

    /// <summary>Takes the node's object from a session message, which can arrive before <see cref="Attach"/>.</summary>
    void Use(Node? node)
    {
    }

    /// <summary>A join returns only after this. It may throw <see cref="TimeoutException"/>.</summary>
    Task JoinedAsync() => Task.CompletedTask;

    /// <summary>The node leaves the swarm or its host shuts down. Its tasks stop after this.</summary>
    Task WithdrawAsync() => Task.CompletedTask;

    /// <summary>The tasks of a host that shuts down have stopped. The session stays open for this, for a limited time.</summary>
    Task DrainedAsync() => Task.CompletedTask;

    ValueTask IAsyncDisposable.DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }
}
