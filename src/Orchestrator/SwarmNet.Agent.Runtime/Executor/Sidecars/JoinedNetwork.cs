using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;
using SwarmNet.Protocol;
using Step = SwarmNet.Protocol.TaskDetails.Types.Activity;

namespace SwarmNet.Agent.Executor.Sidecars;

/// <summary>The network of a task with <c>network_mode: service:</c>. Its addresses, names, ports and policy are its owner's.</summary>
internal sealed class JoinedNetwork(ContainerExecutor executor, SwarmTask joining) : INodeNetwork
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(250);

    public string OwnerName { get; } = NetworkSharing.OwnerOf(joining.Spec.Container)!;

    /// <summary>What the task waits for; null for nothing.</summary>
    public TaskDetails? Progress { get; private set; }

    /// <summary>The container that the task's own was created for; null if either is gone.</summary>
    public ContainerRecord? Owner => executor.SharedNetworks.OwnerOf(executor.Engine.OwnedBy(joining.Id));

    public bool IsOpen => executor.SharedNetworks.IsOpen(Owner, joining.Spec.Container);

    public bool IsReady => IsOpen && ObstacleOf(Owner) == JoinObstacle.None;

    public static bool HasTunnel(ContainerRecord? owner) => owner is not null && Egress.Of(owner.NetworkNamespace) == EgressKind.Tunnel;

    /// <summary>Waits until an owner is ready, and returns the configuration of a container in its network.</summary>
    public async Task<ContainerConfig> AwaitOwnerAsync(ContainerConfig config, CancellationToken cancellationToken)
    {
        while (true)
        {
            var owner = executor.SharedNetworks.FindOwner(joining);
            Progress = Describe(ObstacleOf(owner));
            if (Progress is null)
            {
                // Without a host name, the engine gives it the owner's.
                var host = config.Host with { NetworkMode = SharedNetworks.ModeFor(owner!) };
                return config with { Spec = new(config.Spec) { Hostname = "" }, Host = host };
            }

            await Task.Delay(s_poll, executor.Time, cancellationToken);
        }
    }

    /// <summary>An empty path would be the host's network, so an owner that has just ended must not give one.</summary>
    public Task<TaskSandbox> CreateSandboxAsync(SwarmTask task, string containerId, CancellationToken cancellationToken) =>
        Owner is { IsRunning: true } owner && (owner.NetworkNamespace.Length > 0 || owner.Config.Host.NetworkMode == "host")
            ? Task.FromResult(new TaskSandbox(owner.NetworkNamespace, [], "", null))
            : throw new TaskException($"the task of {OwnerName} has ended", isTemporary: true);

    public Task EnableServiceAsync(string taskId, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task DisableServiceAsync(string taskId, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<bool> ConfirmDisabledAsync(string taskId, CancellationToken patience) => Task.FromResult(true);

    /// <summary>The task has a sandbox of its own only if an earlier release has adopted it meanwhile.</summary>
    public Task RemoveSandboxAsync(string taskId, CancellationToken cancellationToken) =>
        executor.Network.RemoveSandboxAsync(taskId, cancellationToken);

    private JoinObstacle ObstacleOf(ContainerRecord? owner) =>
        JoinRules.Decide(owner, HasTunnel(owner), joining.Lineage?.NeedsTunnel == true, executor.Time.GetUtcNow());

    private TaskDetails? Describe(JoinObstacle obstacle)
    {
        var state = obstacle switch
        {
            JoinObstacle.NoOwner => "does not run on this node",
            JoinObstacle.NotHealthy => "is not healthy yet",
            JoinObstacle.MayStillTunnel => "has just started",
            JoinObstacle.NoTunnel => "had a tunnel before and has none now",
            _ => null,
        };
        return state is null ? null : new()
        {
            Step = obstacle == JoinObstacle.NoTunnel ? Step.Tunnel : Step.NetworkOwner,
            Obstacle = $"{TaskErrors.AwaitsNetwork}{OwnerName}, which {state}",
        };
    }
}
