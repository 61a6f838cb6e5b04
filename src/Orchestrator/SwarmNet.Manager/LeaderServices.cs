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
    private readonly RandomNumberGenerator _random = RandomNumberGenerator.Create();
    private readonly LeaderSupervisor _supervisor;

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
        _supervisor = new LeaderSupervisor(options.Problems, time, loggers.CreateLogger<LeaderSupervisor>());
        foreach (var reconciler in reconcilers)
        {
            _supervisor.Start(reconciler.GetType().Name, new ReconcilerLoop(store, reconciler, time).RunAsync);
        }

        _supervisor.Start(nameof(RoleManager), roles.RunAsync);
        _supervisor.Start("check of new nodes", admissions.RunAsync);
        _supervisor.Start("check of admitted nodes", admissions.RecheckAsync);
    }

    /// <summary>Adds the features' work that needs the nodes' sessions, once the port has begun its term.</summary>
    public void StartFeatures(ManagerEndpoint port)
    {
        foreach (var feature in port.Options.Store.View.Features)
        {
            feature.Lead(port, _supervisor);
        }
    }

    /// <summary>Stops the loops and waits for them.</summary>
    public async ValueTask DisposeAsync()
    {
        await _supervisor.DisposeAsync();
        _random.Dispose();
    }
}
