using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Session;
using SwarmNet.Ca;
using SwarmNet.Manager.AtRest;
using SwarmNet.Manager.Raft;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>Carries out the steps of <see cref="RoleStateMachine"/>, one at a time, for as long as one membership lasts.</summary>
internal sealed partial class RoleLoop(NodePlace place, NodeSecurity security) : IRenewalGate, IAsyncDisposable
{
    private static readonly TimeSpan _period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxPause = TimeSpan.FromSeconds(30);

    private readonly ILogger _logger = place.Loggers.CreateLogger<RoleLoop>();
    private readonly Lock _lock = new();
    private readonly RoleStateMachine _machine = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<bool> _renewals =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private Task _running = Task.CompletedTask;
    private volatile string _problem = "";

    /// <summary>Why the last step has failed; empty when it has not.</summary>
    public string Problem => _problem;

    private NodeRole Certificate => security.Certificate.Identity.NodeRole;

    public void Start(Membership member) => _running = Task.Run(() => RunAsync(member, _stop.Token));

    public void BeginRenewal()
    {
        lock (_lock)
        {
            _machine.BeginRenewal();
        }
    }

    public bool Accept(NodeRole issued)
    {
        lock (_lock)
        {
            return _machine.Accept(Certificate, issued);
        }
    }

    public void EndRenewal()
    {
        lock (_lock)
        {
            _machine.EndRenewal();
        }

        _renewals.Writer.TryWrite(true);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private async Task RunAsync(Membership member, CancellationToken stopping)
    {
        var pause = _period;
        while (!stopping.IsCancellationRequested)
        {
            RoleStep? step = null;
            try
            {
                step = Next(member);
                await DoAsync(step.Value, member, stopping);
                pause = _period;
            }
            catch (Exception) when (stopping.IsCancellationRequested)
            {
            }
            catch (Exception e) when (step == RoleStep.Join)
            {
                LogNotTakenIn(e.Reason());
            }
            catch (Exception e)
            {
                var verb = step switch { null => "examined", RoleStep.StartManager => "started", _ => "stopped" };
                LogFailed(_problem = $"The manager of this node cannot be {verb}, and is tried again: {e.Message}");
                await Task.Delay(pause, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                pause = 2 * pause < _maxPause ? 2 * pause : _maxPause;
            }
        }
    }

    // The certificate is read under the lock, so that it is never older than the end of its renewal.
    private RoleStep Next(Membership member)
    {
        var hasState = member.File.IsManager || ManagerFolder.HasKeys(place.Options.SwarmState);
        lock (_lock)
        {
            var facts = new RoleFacts(
                Certificate, hasState, place.Manager.Current?.Membership.Facts, member.Session.Node, member.Session.IsConnected);
            return _machine.Next(facts, _clock.Elapsed);
        }
    }

    private async Task DoAsync(RoleStep step, Membership member, CancellationToken stopping)
    {
        switch (step)
        {
            case RoleStep.StartManager:
                await place.ChangeAsync(() => StartManagerAsync(member, stopping), stopping);
                break;
            case RoleStep.Join when place.Manager.Current is { } manager:
                await manager.Membership.AskToJoinAsync([.. member.Session.Managers.Select(peer => peer.Addr)], stopping);
                break;
            case RoleStep.StopManager:
                if (place.Manager.Current?.Completion.Exception?.GetBaseException() is { } fault)
                {
                    LogFailed(_problem = $"The manager of this node failed, and is opened again: {fault.Message}");
                    await Task.Delay(_period, stopping);
                }

                await place.ChangeAsync(place.Manager.StopAsync, stopping);
                break;
            case RoleStep.SetLogAside:
                await place.ChangeAsync(SetLogAsideAsync, stopping);
                break;
            case RoleStep.DiscardState:
                await place.ChangeAsync(() => Task.Run(() => DiscardState(member), CancellationToken.None), stopping);
                break;
            default:
                _problem = "";
                await WaitAsync(stopping);
                break;
        }
    }

    private async Task StartManagerAsync(Membership member, CancellationToken stopping)
    {
        if (!member.File.IsManager)
        {
            LogPromoted();
            member.Record(isManager: true, place.Options.SwarmState);
        }

        await place.Manager.OpenAsync(member.File, security, forceNewCluster: false, stopping);
        _problem = "";
    }

    private async Task SetLogAsideAsync()
    {
        LogFailed("The manager's log is older than what it has acknowledged. It is set aside, and the other managers provide the state.");
        await place.Manager.StopAsync();
        ManagerFolder.SetLogAside(place.Options.SwarmState, "outdated", TimeProvider.System.GetUtcNow());
    }

    private void DiscardState(Membership member)
    {
        LogDemoted();
        ManagerFolder.Forget(place.Options.SwarmState, security);
        member.Record(isManager: false, place.Options.SwarmState);
    }

    // Only a renewal changes anything for a worker.
    private async Task WaitAsync(CancellationToken stopping)
    {
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var renewed = _renewals.Reader.ReadAsync(timer.Token).AsTask();
        var delay = Certificate == NodeRole.Manager ? Polling.Delay(_period, TimeProvider.System) : Timeout.InfiniteTimeSpan;
        await Task.WhenAny(renewed, Task.Delay(delay, timer.Token));
        await timer.CancelAsync();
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
