using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Manager.Allocator;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.KeyManager;
using SwarmNet.Manager.NewNodes;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Raft;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Raft;

namespace SwarmNet.Manager;

/// <summary>What only the leader runs: one loop per concern, for one term of leadership.</summary>
internal sealed class LeaderServices : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly RandomNumberGenerator _random = RandomNumberGenerator.Create();
    private readonly Task[] _loops;

    public LeaderServices(ClusterStore store, RaftNode raft, ulong raftId, SwarmManagerOptions options)
    {
        var (time, loggers) = (options.TimeProvider, options.LoggerFactory ?? NullLoggerFactory.Instance);
        IReconciler[] reconcilers =
        [
            new ClusterAllocator(), new Scheduler.TaskScheduler(TaskStates.IsHeld), new ServiceReconciler(), new TaskReaper(),
            new ConstraintEnforcer(), new NodeMonitor(), new KeyRotator(_random), new RootRotator(),
            .. options.Features.SelectMany(feature => feature.Reconcilers()),
        ];
        var roles = new RoleManager(store, raft, raftId, time, loggers.CreateLogger<RoleManager>());
        var admissions = new Admissions(store, options.Trial, time, loggers.CreateLogger<Admissions>()) { Witness = options.Witness };
        _loops =
        [
            .. reconcilers.Select(reconciler =>
            {
                var loop = new ReconcilerLoop(store, reconciler, time, loggers.CreateLogger(reconciler.GetType().FullName!));
                return Task.Run(() => loop.RunAsync(_stopping.Token));
            }),
            Task.Run(() => roles.RunAsync(_stopping.Token)),
            Task.Run(() => admissions.RunAsync(_stopping.Token)),
            Task.Run(() => admissions.RecheckAsync(_stopping.Token)),
        ];
    }

    /// <summary>Stops the loops and waits for them.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_loops);
        _stopping.Dispose();
        _random.Dispose();
    }
}
