using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Engine.Containers;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Draining;

/// <summary>A task's way to its stop signal: out of every balancer, no connections left, <c>pre_stop</c>. Each step has a bound, and none can prevent the stop.</summary>
internal sealed partial class TaskDrain(StoppingTask stopping)
{
    /// <summary>For nodes that are taken to be alive and do not answer: as long as Docker waits in any case.</summary>
    public static readonly TimeSpan ReceiptPatience = TimeSpan.FromSeconds(2);

    /// <summary>An idle connection that is kept alive looks like a slow request, and would hold up each task of an update for the whole time: so no more than Docker's fixed delay.</summary>
    public static readonly TimeSpan DefaultDrainTime = KnownLabels.DrainTime.ReadOrDefault(null)!.Value;

    /// <summary>On a node that goes: with hooks and grace period of 10 s each that fits the minute which <c>swarm leave</c> has.</summary>
    public static readonly TimeSpan HurriedDrainTime = TimeSpan.FromSeconds(30);

    // The first pause is for clients that have chosen the task a moment ago. A balancer's packet is then on its way already, while a
    // client that has resolved the task's address has yet to connect. Each look walks the machine's table of sockets.
    private static readonly TimeSpan s_balancerPause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_usualPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMilliseconds(500);

    private readonly SwarmTask _task = stopping.Task;
    private readonly TimeProvider _time = stopping.Time;
    private readonly ILogger _logger = stopping.Logger;

    /// <inheritdoc cref="ContainerExecutorOptions.BeforeSignal"/>
    public static Task<string> BeforeSignalAsync(StoppingTask stopping, CancellationToken cancellationToken) =>
        new TaskDrain(stopping).RunAsync(cancellationToken);

    /// <returns>What went wrong; empty for nothing.</returns>
    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        string trouble;
        try
        {
            var isConfirmed = await LeaveBalancersAsync(cancellationToken);
            var isBalanced = _task.Endpoint is { VirtualIps.Count: > 0, Spec: not { Mode: EndpointResolutionMode.Dnsrr } };
            await AwaitConnectionsAsync(isConfirmed && isBalanced ? s_balancerPause : s_usualPause, cancellationToken);
            trouble = await RunHooksAsync(cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // A label that an older manager has not checked, say.
            trouble = $"stopped without draining: {e.Message}";
        }

        if (trouble.Length > 0)
        {
            LogTrouble(_task.Id, trouble);
        }

        return trouble;
    }

    /// <summary>Returns whether all nodes have confirmed.</summary>
    private async Task<bool> LeaveBalancersAsync(CancellationToken cancellationToken)
    {
        var start = _time.GetTimestamp();
        using var patience = new CancellationTokenSource(ReceiptPatience, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        var isConfirmed = await stopping.Network.ConfirmDisabledAsync(_task.Id, either.Token);
        if (!isConfirmed && stopping.DrainDelay - _time.GetElapsedTime(start) is { Ticks: > 0 } rest)
        {
            await Task.Delay(rest, _time, cancellationToken);
        }

        return isConfirmed;
    }

    private async Task AwaitConnectionsAsync(TimeSpan firstPause, CancellationToken cancellationToken)
    {
        // Without a network nothing has been taken out of a balancer, and clients keep coming.
        var asked = DrainLabels.DrainTimeOf(_task.ServiceAnnotations);
        var drainTime = asked ?? (_task.Networks.Count > 0 ? DefaultDrainTime : TimeSpan.Zero);
        var start = _time.GetTimestamp();
        int? open = null;
        while (true)
        {
            var waited = _time.GetElapsedTime(start);
            var left = (stopping.IsNodeGoing() ? Least(drainTime, HurriedDrainTime) : drainTime) - waited;
            if (left <= TimeSpan.Zero)
            {
                break;
            }

            var pause = Least(Least(firstPause + waited, s_usualPause + (waited / 10)), s_longestPause);
            await Task.Delay(Least(left, pause), _time, cancellationToken);

            // Where they cannot be counted, as on the host's network, a time that was asked for is waited out.
            open = stopping.IsRunning() ? stopping.Network.CountConnections(_task.Id) : 0;
            if (open == 0 || (open is null && asked is null))
            {
                return;
            }
        }

        if (open is { } count)
        {
            LogConnectionsLeft(_task.Id, count);
        }
    }

    /// <summary>As in Compose, the first that fails is the last that runs.</summary>
    private async Task<string> RunHooksAsync(CancellationToken cancellationToken)
    {
        var limit = DrainLabels.HookTimeOf(_task.Spec.Container);
        using var patience = new CancellationTokenSource(limit, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        foreach (var hook in DrainLabels.HooksOf(_task.Spec.Container).TakeWhile(_ => stopping.IsRunning()))
        {
            try
            {
                var request = new ExecRequest(hook.Command) { User = hook.User, WorkingFolder = hook.WorkingFolder, Environment = hook.Environment };

                // One that ends its container, as "nginx -s quit" does, may be killed with it.
                if (await stopping.RunAsync(request, either.Token) is (not 0 and var exitCode, var output) && stopping.IsRunning())
                {
                    var last = output.TrimEnd().Split('\n')[^1];
                    return $"pre_stop: non-zero exit ({exitCode}){(last.Length > 0 ? ": " : "")}{TaskStatusLimits.Cut(last, TaskStatusLimits.MaxLine)}";
                }
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                return patience.IsCancellationRequested ? $"pre_stop: not finished after {(long)limit.TotalSeconds} s" : $"pre_stop: {e.Message}";
            }
        }

        return "";
    }

    private static TimeSpan Least(TimeSpan one, TimeSpan other) => one < other ? one : other;

    [LoggerMessage(4460, LogLevel.Information, "Task {TaskId} is stopped with {Count} connections open: its drain time is over")]
    private partial void LogConnectionsLeft(string taskId, int count);

    [LoggerMessage(4461, LogLevel.Warning, "Task {TaskId}: {Trouble}")]
    private partial void LogTrouble(string taskId, string trouble);
}
