namespace SwarmNet.Raft;

/// <summary>
/// Follows what a synchronous callback leaves running. An async lambda converts to <see cref="Action{T}"/>, returns at its first await, and
/// tells only the synchronization context when it ends or throws.
/// </summary>
internal sealed class CallbackScope : SynchronizationContext
{
    private readonly TaskCompletionSource _ended = new();

    // The callback itself, its async void methods, and their queued continuations.
    private int _running = 1;
    private Exception? _failure;

    /// <summary>Returns when nothing runs any more, or throws the first exception.</summary>
    public static void RunToEnd(Action callback)
    {
        CallbackScope scope = new();
        scope.Run(callback);
        scope._ended.Task.GetAwaiter().GetResult();
    }

    public override void OperationStarted() => Interlocked.Increment(ref _running);

    public override void OperationCompleted()
    {
        if (Interlocked.Decrement(ref _running) > 0)
        {
            return;
        }

        if (_failure is null)
        {
            _ended.TrySetResult();
        }
        else
        {
            _ended.TrySetException(_failure);
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        OperationStarted();
        ThreadPool.QueueUserWorkItem(_ => Run(() => d(state)));
    }

    private void Run(Action work)
    {
        SynchronizationContext? outer = Current;
        SetSynchronizationContext(this);
        try
        {
            work();
        }
        catch (Exception exception) when (!_ended.Task.IsCompleted)
        {
            Interlocked.CompareExchange(ref _failure, exception, null);
        }
        finally
        {
            SetSynchronizationContext(outer);
            OperationCompleted();
        }
    }
}
