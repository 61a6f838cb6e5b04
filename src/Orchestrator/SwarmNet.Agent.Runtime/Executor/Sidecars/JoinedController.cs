using SwarmNet.Agent.Tasks;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor.Sidecars;

/// <summary>A task in another's network namespace. It runs only while that is open, and the leader then replaces it.</summary>
internal sealed class JoinedController : ITaskController
{
    // A tunnel usually comes early or never, so later only one look in so many asks the kernel.
    private const int TunnelLooks = 60;
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(500);

    private readonly ContainerExecutor _executor;
    private readonly SwarmTask _task;
    private readonly JoinedNetwork _network;
    private readonly ContainerController _container;
    private readonly TaskCompletionSource _tunnelFound = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public JoinedController(ContainerExecutor executor, SwarmTask task, IDependencies dependencies)
    {
        (_executor, _task) = (executor, task);
        _network = new JoinedNetwork(executor, task);
        _container = new ContainerController(executor, task, dependencies, _network);
    }

    public ContainerStatus? ContainerStatus => _container.ContainerStatus;

    public PortStatus? PortStatus => null;

    public bool IsAlive => _container.IsAlive;

    public string ShutdownTrouble => _container.ShutdownTrouble;

    public TaskDetails? Progress => _network.Progress ?? _container.Progress;

    public TaskListeners? Listeners => HadTunnel ? new(_container.Listeners ?? new()) { HasTunnel = true } : _container.Listeners;

    Task ITaskController.TunnelFound => _tunnelFound.Task;

    IVolumeWatch? ITaskController.Volumes => _container.Volumes;

    OomKills? ITaskController.OomKills => ((ITaskController)_container).OomKills;

    private bool HadTunnel => _tunnelFound.Task.IsCompleted;

    private bool HasStarted => _executor.Engine.OwnedBy(_task.Id)?.StartedAt is not null;

    public Task UpdateAsync(SwarmTask task, CancellationToken cancellationToken) => _container.UpdateAsync(task, cancellationToken);

    public Task PrepareAsync(CancellationToken cancellationToken) => _container.PrepareAsync(cancellationToken);

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        // The owner may have been replaced during the restart delay.
        while (!HasStarted && !_network.IsReady)
        {
            await _container.PrepareAsync(cancellationToken);
        }

        var id = ContainerStatus?.ContainerId ?? "";
        _executor.SharedNetworks.BeginStart(id);
        try
        {
            await WhileOpenAsync(_container.StartAsync, cancellationToken);
        }
        finally
        {
            _executor.SharedNetworks.EndStart(id);
        }
    }

    public async Task<int> WaitAsync(CancellationToken cancellationToken)
    {
        var exitCode = 0;
        await WhileOpenAsync(async token => exitCode = await _container.WaitAsync(token), cancellationToken);

        // A program may fail for the loss of its network before the next look.
        return exitCode == 0 || _network.IsOpen ? exitCode : throw Interruption();
    }

    Task? ITaskController.WaitForOomKillAsync(long known, CancellationToken cancellationToken) =>
        ((ITaskController)_container).WaitForOomKillAsync(known, cancellationToken);

    public Task ShutdownAsync(CancellationToken cancellationToken) => _container.ShutdownAsync(cancellationToken);

    public Task ReleaseAsync(CancellationToken cancellationToken) => _container.ReleaseAsync(cancellationToken);

    public Task RemoveAsync(CancellationToken cancellationToken) => _container.RemoveAsync(cancellationToken);

    public Task<TaskDetails?> DescribeEndAsync() => _container.DescribeEndAsync();

    public ValueTask DisposeAsync() => _container.DisposeAsync();

    private TaskException Interruption() => new($"{TaskErrors.LostNetwork}{_network.OwnerName} has ended") { IsInterruption = true };

    private async Task WhileOpenAsync(Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        using var open = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var hasEnded = HasStarted && !IsAlive;
        var watching = hasEnded ? Task.CompletedTask : WatchAsync(open);
        try
        {
            open.Token.ThrowIfCancellationRequested();
            await step(open.Token);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested && (open.IsCancellationRequested || !_network.IsOpen))
        {
            await _container.ShutdownAsync(cancellationToken);
            throw Interruption();
        }
        finally
        {
            await open.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void LookForTunnel()
    {
        if (JoinedNetwork.HasTunnel(_network.Owner))
        {
            _tunnelFound.TrySetResult();
        }
    }

    private async Task WatchAsync(CancellationTokenSource open)
    {
        // A task that has made the tunnel itself must not wait for it the next time.
        var mayTunnel = NetworkSharing.MayChangeNetwork(_task.Spec.Container);
        if (!HasStarted && _network.Owner is { } owner && NetworkSharing.MayChangeNetwork(owner.Config.Spec))
        {
            LookForTunnel();
        }

        for (var look = 0L; _network.IsOpen; look++)
        {
            if (!HadTunnel && !mayTunnel && (look < TunnelLooks || look % TunnelLooks == 0))
            {
                LookForTunnel();
            }

            await Task.Delay(s_poll, _executor.Time, open.Token);
        }

        await open.CancelAsync();
    }
}
