using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tasks;

/// <summary>
/// Drives one task: asks <see cref="TaskStateMachine"/> for the next step, has the controller do it, publishes the status.
/// One loop owns the status; the assignment is swapped from outside. A new desired state cancels the step in progress,
/// unless it only lets a task start that is being prepared.
/// A final status lets the manager start a replacement, so none is published while the task's process lives.
/// </summary>
internal sealed partial class TaskManager : IAsyncDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FailedCheckPeriod = TimeSpan.FromSeconds(1);

    private readonly ITaskController _controller;
    private readonly Func<string, TaskStatus, Task> _publish;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly Task _loop;

    // Under _gate: the assignment, what happens when it changes, and the step to cancel.
    private SwarmTask _task;
    private TaskCompletionSource _changed = NewSignal();
    private CancellationTokenSource? _step;

    private volatile TaskStatus _status;
    private volatile string? _failure;
    private string? _releaseFailure;
    private int _retries;

    /// <summary>Starts the loop at once.</summary>
    /// <param name="task">The assignment.</param>
    /// <param name="status">Where the task stands: its last published status, or the one in the assignment.</param>
    /// <param name="controller">Owned by the manager from here on.</param>
    /// <param name="publish">Stores a status, then reports it. An <see cref="IOException"/> from it ends the task.</param>
    /// <param name="time">Clock of time stamps and retries.</param>
    /// <param name="logger">Logger.</param>
    public TaskManager(
        SwarmTask task, TaskStatus status, ITaskController controller, Func<string, TaskStatus, Task> publish, TimeProvider time, ILogger logger)
    {
        (_task, _status, _controller, _publish, _time, _logger) = (task, status.Clone(), controller, publish, time, logger);
        _loop = Task.Run(RunAsync);
    }

    /// <summary>The last status; never changed in place.</summary>
    public TaskStatus Status => _status;

    /// <summary>The newest assignment; never changed in place.</summary>
    public SwarmTask Assignment => Volatile.Read(ref _task);

    /// <summary>A newer assignment of the same task. The desired state never goes back.</summary>
    public void Update(SwarmTask task)
    {
        TaskCompletionSource changed;
        CancellationTokenSource? cancel = null;
        lock (_gate)
        {
            if (task.DesiredState < _task.DesiredState)
            {
                task = task.Clone();
                task.DesiredState = _task.DesiredState;
            }

            // The wait for its end begins again, and watches its volumes from now on.
            var getsVolumes = _status.State == TaskState.Running && task.SlotVolumes is not null && _task.SlotVolumes is null;
            var mayStart = _task.DesiredState == TaskState.Ready && task.DesiredState < TaskState.Shutdown;
            if ((task.DesiredState != _task.DesiredState && !mayStart) || getsVolumes)
            {
                cancel = _step;
            }

            (_task, changed, _changed) = (task, _changed, NewSignal());
            cancel?.Cancel();
        }

        changed.TrySetResult();
    }

    /// <summary>Stops the task, which then ends with this error.</summary>
    public void Fail(string error)
    {
        _failure = error;
        Update(new SwarmTask(Assignment) { DesiredState = TaskState.Shutdown });
    }

    /// <summary>The assignment is gone: ends the loop, stops and removes everything of the task; retried until it succeeds.</summary>
    public async Task RemoveAsync(CancellationToken cancellationToken)
    {
        await StopLoopAsync();
        while (true)
        {
            try
            {
                await _controller.RemoveAsync(cancellationToken);
                break;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                LogRemoveFailed(_task.Id, e.Message);
                await Task.Delay(RetryDelay, _time, cancellationToken);
            }
        }

        await _controller.DisposeAsync();
    }

    /// <summary>The daemon ends: ends the loop and leaves what runs running.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopLoopAsync();
        await _controller.DisposeAsync();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task StopLoopAsync()
    {
        await _stopping.CancelAsync();
        await _loop;
    }

    private async Task RunAsync()
    {
        SwarmTask? known = null;
        while (!_stopping.IsCancellationRequested)
        {
            SwarmTask task;
            Task changed;
            CancellationTokenSource step;
            lock (_gate)
            {
                (task, changed) = (_task, _changed.Task);
                _step = step = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            }

            try
            {
                if (known is not null && !ReferenceEquals(known, task))
                {
                    await _controller.UpdateAsync(task, step.Token);
                }

                known = task;
                await StepAsync(task, changed, step.Token);
            }
            catch (OperationCanceledException) when (step.IsCancellationRequested)
            {
                // A newer desired state, or the end; neither is an error of the task.
            }
            catch (Exception e)
            {
                // The step's own errors are handled inside. Nothing was reported.
                LogStatusNotStored(task.Id, e.Message);
                await PauseAsync(changed);
            }
            finally
            {
                lock (_gate)
                {
                    _step = null;
                }

                step.Dispose();
            }
        }
    }

    private async Task StepAsync(SwarmTask task, Task changed, CancellationToken cancellationToken)
    {
        var step = TaskStateMachine.Next(_status.State, task.DesiredState);
        if (step == TaskStep.Idle)
        {
            // Earlier releases could store a final status and leave the process running.
            if (_status.State >= TaskState.Complete)
            {
                await EndProcessAsync(task.Id);
                while (!await TryReleaseAsync(task.Id))
                {
                    await Task.Delay(RetryDelay, _time, cancellationToken);
                }
            }

            await changed.WaitAsync(cancellationToken);
            return;
        }

        try
        {
            if (await TryStepAsync(task.Id, step, cancellationToken) is { } next)
            {
                await MoveToAsync(task, next);
            }
            else
            {
                await PauseAsync(changed);
            }
        }
        catch (IOException e)
        {
            // A task that this node cannot record must not start here.
            LogFailed(task.Id, step, e.Message);
            await MoveToAsync(task, TaskStateMachine.Failed(_status, e.Message));
        }
    }

    /// <summary>The status after the step; null when the step is to be tried again.</summary>
    private async Task<TaskStatus?> TryStepAsync(string taskId, TaskStep step, CancellationToken cancellationToken)
    {
        try
        {
            return await PerformAsync(step, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw;
        }
        catch (TaskException e) when (e.IsInterruption)
        {
            return new TaskStatus(TaskStateMachine.Succeeded(_status, TaskStep.Shutdown)) { Err = e.Message };
        }
        catch (Exception e) when (e is TaskException { IsTemporary: true }
            || (step is TaskStep.Wait or TaskStep.Shutdown && _controller.IsAlive))
        {
            await NoteRetryAsync(taskId, step, e);
            return null;
        }
        catch (Exception e)
        {
            LogFailed(taskId, step, e.Message);
            return TaskStateMachine.Failed(_status, e.Message);
        }
    }

    private async Task NoteRetryAsync(string taskId, TaskStep step, Exception failure)
    {
        LogRetry(taskId, step, failure.Message);

        // Once for a step, and not for the first failure: most pass within a second.
        if (++_retries != 2 || step == TaskStep.Wait)
        {
            return;
        }

        if (step == TaskStep.Shutdown)
        {
            LogNotStopped(taskId, failure.Message);
        }

        // Kept, because every new session reports the status again, and the obstacle holds the task's replacement back.
        _status = new TaskStatus(_status) { Details = new TaskDetails { Obstacle = failure.Message }.Limited() };
        await _publish(taskId, _status);
    }

    private async Task MoveToAsync(SwarmTask task, TaskStatus next)
    {
        _retries = 0;
        if (next.State >= TaskState.Complete)
        {
            // Before the report, at which the managers give its addresses to another task.
            await EndProcessAsync(task.Id);
            await TryReleaseAsync(task.Id);
            await (_controller.Volumes?.FinishAsync() ?? Task.CompletedTask);
        }

        var hasEndedByItself = next.State == TaskState.Failed || (next.State == TaskState.Complete && task.JobIteration is null);
        next.Details = hasEndedByItself ? await _controller.DescribeEndAsync() : null;
        if (next is { State: TaskState.Failed, Details.OutOfMemory: true })
        {
            next.Err += ": out of memory";
        }

        await PublishAsync(task.Id, next);
    }

    /// <summary>Returns once the process has ended. Only the end of the loop cancels it.</summary>
    private async Task EndProcessAsync(string taskId)
    {
        for (var attempt = 0; _controller.IsAlive; attempt++)
        {
            await Task.Delay(attempt == 0 ? TimeSpan.Zero : RetryDelay, _time, _stopping.Token);
            try
            {
                await _controller.ShutdownAsync(_stopping.Token);
            }
            catch (Exception e) when (!_stopping.IsCancellationRequested)
            {
                if (attempt == 0)
                {
                    LogNotStopped(taskId, e.Message);
                }
            }
        }
    }

    /// <summary>A failure does not hold the final status back, because the task's successor waits for that.</summary>
    private async Task<bool> TryReleaseAsync(string taskId)
    {
        try
        {
            await _controller.ReleaseAsync(_stopping.Token);
            return true;
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            if (e.Message != _releaseFailure)
            {
                LogNotReleased(taskId, _releaseFailure = e.Message);
            }

            return false;
        }
    }

    private async Task<TaskStatus> PerformAsync(TaskStep step, CancellationToken cancellationToken)
    {
        switch (step)
        {
            case TaskStep.Prepare:
                await WithProgressAsync(_controller.PrepareAsync, cancellationToken);
                break;
            case TaskStep.Start:
                await WithProgressAsync(_controller.StartAsync, cancellationToken);
                break;
            case TaskStep.Wait when await AwaitEndAsync(cancellationToken) is var exitCode and not 0:
                return TaskStateMachine.Failed(_status, TaskStateMachine.NonZeroExit(exitCode));
            case TaskStep.Shutdown:
                await _controller.ShutdownAsync(cancellationToken);
                return _failure is { } error
                    ? TaskStateMachine.Failed(_status, error)
                    : new TaskStatus(TaskStateMachine.Succeeded(_status, step)) { Err = _controller.ShutdownTrouble };
        }

        return TaskStateMachine.Succeeded(_status, step);
    }

    /// <summary>
    /// Reports a late tunnel or a first write at once, because the task's successor may be made before the task ends. It also reports the
    /// kills for memory that the task outlives.
    /// </summary>
    private async Task<int> AwaitEndAsync(CancellationToken cancellationToken)
    {
        var ending = _controller.WaitAsync(cancellationToken);
        using var ended = new CancellationTokenSource();
        var tunnel = _status.Listeners?.HasTunnel == true ? null : _controller.TunnelFound;
        var write = _controller.Volumes?.NextWriteAsync(ended.Token);
        var kill = _controller.WaitForOomKillAsync(_status.OomKills?.Count ?? 0, ended.Token);
        while (await Task.WhenAny(ending, tunnel ?? ending, write ?? ending, kill ?? ending) is var news && news != ending)
        {
            var status = new TaskStatus(_status);
            if (news == tunnel)
            {
                status.Listeners = _controller.Listeners;
                tunnel = null;
            }
            else if (news == kill)
            {
                kill = TryAddOomKills(status) ? _controller.WaitForOomKillAsync(status.OomKills.Count, ended.Token) : null;
            }
            else
            {
                AddWrittenVolumes(status);
                write = news.IsCompletedSuccessfully ? _controller.Volumes?.NextWriteAsync(ended.Token) : null;
            }

            await RepublishAsync(status);
        }

        await ended.CancelAsync();
        return await ending;
    }

    private async Task RepublishAsync(TaskStatus status)
    {
        _status = status;
        try
        {
            await _publish(Assignment.Id, status);
        }
        catch (IOException error)
        {
            LogStatusNotStored(Assignment.Id, error.Message);
        }
    }

    private void AddWrittenVolumes(TaskStatus status)
    {
        var written = (_controller.Volumes?.Written ?? []).UnionBy(_status.WrittenVolumes, volume => volume.Name).ToList();
        status.WrittenVolumes.Clear();
        status.WrittenVolumes.AddRange(written);
    }

    private bool TryAddOomKills(TaskStatus status)
    {
        if (_controller.OomKills is not { } kills || kills.Count <= status.OomKills?.Count)
        {
            return false;
        }

        status.OomKills = new OomKills(kills) { LastAt = Timestamp.FromDateTimeOffset(_time.GetUtcNow()) };
        return true;
    }

    /// <summary>Tells the managers where a slow step is. The reports begin first, because a step may block its thread.</summary>
    private async Task WithProgressAsync(Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        using var done = new CancellationTokenSource();
        var reporting = ReportProgressAsync(done.Token);
        try
        {
            await step(cancellationToken);
        }
        finally
        {
            done.Cancel();
            await reporting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReportProgressAsync(CancellationToken done)
    {
        using var timer = new PeriodicTimer(FailedCheckPeriod, _time);
        var due = ProgressPeriod;
        var start = _time.GetTimestamp();
        using var ending = done.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            // Each report is a write of the managers, so only the first failed health check does not wait for the period.
            var progress = _controller.Progress?.Limited();
            var isFirstFailure = progress is { HealthLines.Count: > 0 } && _status.Details is not { HealthLines.Count: > 0 };
            var elapsed = _time.GetElapsedTime(start);
            if (elapsed < due && !isFirstFailure)
            {
                continue;
            }

            due = elapsed + ProgressPeriod;
            if (progress is not null && !progress.Equals(_status.Details))
            {
                _status = new TaskStatus(_status) { Details = progress, Err = progress.Obstacle };
                await _publish(Assignment.Id, _status);
            }
        }
    }

    private async Task PublishAsync(string taskId, TaskStatus next)
    {
        next.Timestamp = Timestamp.FromDateTimeOffset(_time.GetUtcNow());
        next.Container = _controller.ContainerStatus ?? (next.State >= TaskState.Starting ? new ContainerStatus() : null);
        next.PortStatus = _controller.PortStatus ?? new PortStatus();
        next.Listeners = _controller.Listeners ?? _status.Listeners;
        AddWrittenVolumes(next);
        TryAddOomKills(next);
        await _publish(taskId, next);
        AgentTelemetry.Changed(_status, next);
        _status = next;
    }

    private async Task PauseAsync(Task changed)
    {
        try
        {
            await Task.WhenAny(Task.Delay(RetryDelay, _time, _stopping.Token), changed);
        }
        catch (OperationCanceledException)
        {
            // Stopping.
        }
    }
}
