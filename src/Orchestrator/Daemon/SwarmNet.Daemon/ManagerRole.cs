using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.Manager;
using SwarmNet.Manager.AtRest;
using SwarmNet.Manager.Raft;
using SwarmNet.Protocol;
using SwarmNet.Raft;

namespace SwarmNet.Daemon;

/// <summary>The manager of this node, which comes and goes with the node's role. Its members are called within a change of the node's place.</summary>
internal sealed partial class ManagerRole(NodePlace place)
{
    private static readonly TimeSpan _firstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxPause = TimeSpan.FromSeconds(30);

    private readonly ILogger _logger = place.Loggers.CreateLogger<ManagerRole>();
    private volatile SwarmManager? _manager;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Why this node is no manager, or still is one, against the swarm's will; empty otherwise.
    private volatile string _error = "";
    private bool _isTriedAgain;

    /// <summary>Null while this node is no manager.</summary>
    public SwarmManager? Current => _manager;

    /// <summary>Completes at the next change of <see cref="Current"/>.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>What is wrong with this node's manager; empty when nothing is, or there is none to be.</summary>
    public string Problem => _manager is { DiskProblem.Length: > 0 } full ? full.DiskProblem
        : _error.Length > 0 ? _error
        : place.Member?.Session.Node is { } node && _manager is { HasLeader: false } lone && lone.Membership.IsStruckOff(node)
            ? ManagerMembership.NoVote
        : _manager?.LeaderProblem ?? "";

    /// <summary>What opened the manager last, or would open it again.</summary>
    public UnlockKey? UnlockKey { get; set; }

    /// <summary>What every manager of this node is made with.</summary>
    public SwarmManagerOptions Options(string advertiseAddr) => new()
    {
        Features = FeatureList.All,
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

    /// <summary>In the background: a newcomer, or a manager that has moved, is taken in by the others; one whose log failed is opened again.</summary>
    public void Keep(IReadOnlyList<string> managers)
    {
        _error = "";
        if (_manager is { } manager)
        {
            _ = KeepMemberAsync(manager, managers);
            _ = ReopenWhenFailedAsync(manager);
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

    /// <summary>Of a swarm that the node has left nothing counts any more.</summary>
    public void Forget() => (UnlockKey, _error) = (null, "");

    /// <summary>The certificate was renewed, perhaps in another role: a manager starts or stops, in the background.</summary>
    public void Follow(NodeSecurity security) => _ = FollowAsync(security, _firstPause);

    private void Set(SwarmManager? manager)
    {
        _manager = manager;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    private async Task FollowAsync(NodeSecurity security, TimeSpan pause)
    {
        try
        {
            await place.ChangeAsync(() => ChangeRoleAsync(security, pause), place.Stopping);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The daemon stops.
        }
    }

    /// <summary>When it fails it is tried again after a pause.</summary>
    private async Task ChangeRoleAsync(NodeSecurity security, TimeSpan pause)
    {
        if (place.Member is not { } member || member.Security != security)
        {
            return;
        }

        var isManager = security.Certificate.Identity.NodeRole == NodeRole.Manager;
        try
        {
            if (isManager && _manager is null)
            {
                LogPromoted();
                member.Record(isManager, place.Options.SwarmState);
                await OpenAsync(member.File, security, forceNewCluster: false, place.Stopping);
                Keep([.. member.Session.Managers.Select(peer => peer.Addr)]);
            }
            else if (!isManager && (_manager is not null || member.File.IsManager))
            {
                LogDemoted();
                await StopAsync();
                ManagerFolder.Forget(place.Options.SwarmState, security);
                member.Record(isManager, place.Options.SwarmState);
            }

            _error = "";
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            _error = $"The manager of this node cannot be {(isManager ? "started" : "stopped")}, and is tried again: {e.Message}";
            LogFailed(_error);
            if (!_isTriedAgain)
            {
                _isTriedAgain = true;
                _ = TryAgainAsync(pause);
            }
        }
    }

    private async Task TryAgainAsync(TimeSpan pause)
    {
        await Task.Delay(pause, place.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isTriedAgain = false;
        if (place.Member is { } member)
        {
            await FollowAsync(member.Security, Longer(pause));
        }
    }

    private static TimeSpan Longer(TimeSpan pause) => 2 * pause < _maxPause ? 2 * pause : _maxPause;

    private async Task KeepMemberAsync(SwarmManager manager, IReadOnlyList<string> managers)
    {
        var isMember = false;
        while (!place.Stopping.IsCancellationRequested && _manager == manager)
        {
            // By what the managers told last; what is out of date makes it ask once more, and changes nothing.
            var session = place.Member?.Session;
            try
            {
                if (!isMember)
                {
                    await manager.Membership.JoinAsync(managers, place.Stopping);
                    isMember = true;
                }
                else if (session?.Node is { } node && manager.Membership.IsStruckOff(node))
                {
                    await manager.Membership.JoinAgainAsync([.. session.Managers.Select(peer => peer.Addr)], place.Stopping);
                }
            }
            catch (Exception e) when (e is RpcException or ObjectDisposedException)
            {
                LogNotTakenIn(e.Reason());
            }
            catch (OperationCanceledException)
            {
                return;
            }

            await Task.Delay(Polling.Delay(_firstPause, TimeProvider.System), place.Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReopenWhenFailedAsync(SwarmManager manager)
    {
        await manager.Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (manager.Completion.Exception?.GetBaseException() is not { } fault)
        {
            return;
        }

        for (var pause = _firstPause; !place.Stopping.IsCancellationRequested; pause = Longer(pause))
        {
            _error = $"The manager of this node failed, and is opened again: {fault.Message}";
            LogFailed(_error);
            await Task.Delay(pause, place.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                await place.ChangeAsync(() => ReopenAsync(manager), place.Stopping);
                return;
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (Exception e)
            {
                fault = e;
            }
        }
    }

    /// <summary>Unless the node has left, is a manager no more, or has another manager by now.</summary>
    private async Task ReopenAsync(SwarmManager failed)
    {
        if (place.Member is { } member && member.Security == failed.Security && (_manager is null || _manager == failed)
            && member.Security.Certificate.Identity.NodeRole == NodeRole.Manager)
        {
            await StopAsync();
            await OpenAsync(member.File, member.Security, forceNewCluster: false, place.Stopping);
            Keep([]);
        }
    }

    [LoggerMessage(5012, LogLevel.Information, "This node becomes a manager")]
    private partial void LogPromoted();

    [LoggerMessage(5013, LogLevel.Information, "This node is a manager no more")]
    private partial void LogDemoted();

    [LoggerMessage(5014, LogLevel.Error, "{Problem}")]
    private partial void LogFailed(string problem);

    [LoggerMessage(5015, LogLevel.Warning, "The other managers do not take this one in yet: {Reason}")]
    private partial void LogNotTakenIn(string reason);
}
