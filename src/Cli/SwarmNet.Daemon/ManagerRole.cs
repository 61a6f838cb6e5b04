using SwarmNet.Ca;
using SwarmNet.Manager;
using SwarmNet.Manager.AtRest;
using SwarmNet.Manager.Raft;
using SwarmNet.Raft;

namespace SwarmNet.Daemon;

/// <summary>The manager of this node, which comes and goes with the node's role. Its members are called within a change of the node's place.</summary>
internal sealed class ManagerRole(NodePlace place)
{
    private volatile SwarmManager? _manager;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Null while this node is no manager.</summary>
    public SwarmManager? Current => _manager;

    /// <summary>Completes at the next change of <see cref="Current"/>.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>What is wrong with this node's manager; empty when nothing is, or there is none to be.</summary>
    public string Problem => _manager is { DiskProblem.Length: > 0 } full ? full.DiskProblem
        : _manager?.DiskStall is { Length: > 0 } stall ? stall
        : place.Role?.Problem is { Length: > 0 } failure ? failure
        : _manager is { HasLeader: false } lone && lone.Membership.Facts.IsUnlisted(place.Member?.Session.Node) ? ManagerMembership.NoVote
        : _manager?.LeaderProblem ?? "";

    /// <summary>What opened the manager last, or would open it again.</summary>
    public UnlockKey? UnlockKey { get; set; }

    /// <summary>What every manager of this node is made with.</summary>
    public SwarmManagerOptions Options(string advertiseAddr) => new()
    {
        Features = place.Current.Features.ManagerParts(place),
        Problems = place.Problems,
        StateDirectory = place.Options.SwarmState,
        AdvertiseAddr = advertiseAddr,
        Api = () => place.ForwardedApi,
        Witness = new GossipWitness(() => place.Member?.Gossip),
        Trial = () => place.Trial,
        LoggerFactory = place.Loggers,
    };

    /// <summary>Takes a manager that was made otherwise than by <see cref="OpenAsync"/>, and opens its port.</summary>
    public async Task UseAsync(SwarmManager manager, MembershipFile file)
    {
        Set(manager);
        await manager.ListenAsync(file.ListenEndPoint, CancellationToken.None);
    }

    /// <summary>Opens the manager of the state folder, or a newcomer where there is none, and its port.</summary>
    public async Task<SwarmManager> OpenAsync(MembershipFile file, NodeSecurity? security, bool forceNewCluster, CancellationToken cancellationToken)
    {
        var options = Options(file.AdvertiseAddr) with { ForceNewCluster = forceNewCluster, Security = security, UnlockKey = UnlockKey };
        var manager = security is null || ManagerFolder.Exists(place.Options.SwarmState)
            ? await ManagerFactory.OpenAsync(options, cancellationToken)
            : await ManagerFactory.StartNewcomerAsync(options, cancellationToken);
        try
        {
            await manager.ListenAsync(file.ListenEndPoint, cancellationToken);
            Set(manager);
            return manager;
        }
        catch
        {
            await manager.DisposeAsync();
            throw;
        }
    }

    public async Task StopAsync()
    {
        if (_manager is { } manager)
        {
            Set(null);
            await manager.DisposeAsync();
            UnlockKey = manager.UnlockKey;
        }
    }

    private void Set(SwarmManager? manager)
    {
        _manager = manager;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
