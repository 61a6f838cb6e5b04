using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;
using Tmds.Linux;

namespace SwarmNet.Daemon.Shutdown;

/// <summary>
/// When the daemon stops because its host does, the node's tasks go first. That is so while systemd says that the system is stopping, and after SIGPWR, which also stops the daemon.
/// </summary>
internal sealed partial class ShutdownService(EngineService engine, IHostApplicationLifetime lifetime, ILogger<ShutdownService> logger) : IHostedService
{
    /// <summary>For the managers to hear of it; where there is no quorum they never will.</summary>
    private static readonly TimeSpan s_hearing = TimeSpan.FromSeconds(5);

    /// <summary>For them to move the tasks, and to make a last standby copy of the volumes.</summary>
    private static readonly TimeSpan s_moving = TimeSpan.FromSeconds(60);

    /// <summary>For the tasks that the node stops by itself. All three are within the unit's <c>TimeoutStopSec</c>.</summary>
    private static readonly TimeSpan s_stopping = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private PosixSignalRegistration? _registration;
    private volatile bool _isTold;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _registration = PosixSignalRegistration.Create((PosixSignal)LibC.SIGPWR, signal =>
        {
            signal.Cancel = _isTold = true;
            lifetime.StopApplication();
        });
        return Task.CompletedTask;
    }

    /// <summary>Has bounds of its own, longer than the generic host's.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        using var registration = _registration;
        if (engine.Node?.Place is { Member: not null } place && (_isTold || await IsSystemStoppingAsync()))
        {
            await place.ChangeAsync(() => place.Member is { } member ? GoAsync(member) : Task.CompletedTask, CancellationToken.None);
        }
    }

    private static async Task<bool> UntilAsync(Func<bool> condition, TimeSpan patience)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (!condition())
        {
            if (TimeProvider.System.GetElapsedTime(start) >= patience)
            {
                return false;
            }

            await Task.Delay(s_pause);
        }

        return true;
    }

    private async Task GoAsync(Membership member)
    {
        LogGoing();
        await Task.WhenAll(member.Parts.Select(part => part.WithdrawAsync()));
        member.Executor.IsGoing = true;
        member.Session.DescribeAgain();
        if (await UntilAsync(() => member.Session.Node?.Description?.IsShuttingDown == true, s_hearing))
        {
            var drained = new Lazy<Task>(() => Task.WhenAll(member.Parts.Select(part => part.DrainedAsync())));
            await UntilAsync(() => !member.Worker.HasLiveTasks && drained.Value.IsCompleted, s_moving);
        }

        // Again at each look: a manager may still assign one.
        var isEmpty = await UntilAsync(
            () =>
            {
                member.Worker.StopAll();
                return !member.Worker.HasLiveTasks;
            },
            s_stopping);
        if (!isEmpty)
        {
            // No farewell: it would let what still runs here be started elsewhere at once.
            LogTasksLeft();
            return;
        }

        await member.Session.LeaveAsync(CancellationToken.None);
        await member.Gossip.LeaveAsync(CancellationToken.None).WaitAsync(s_hearing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<bool> IsSystemStoppingAsync()
    {
        try
        {
            return SystemdHelpers.IsSystemdService() && await SystemState.IsStoppingAsync();
        }
        catch (IOException e)
        {
            LogUnknown(e.Message);
            return false;
        }
    }

    [LoggerMessage(5060, LogLevel.Information, "The host is being shut down: this node's tasks go first")]
    private partial void LogGoing();

    [LoggerMessage(5061, LogLevel.Warning, "Some tasks have not stopped in time, and end with the host")]
    private partial void LogTasksLeft();

    [LoggerMessage(5062, LogLevel.Warning, "systemd could not be asked whether the host is being shut down, so tasks go on running: {Reason}")]
    private partial void LogUnknown(string reason);
}
