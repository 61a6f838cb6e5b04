namespace SwarmNet;

/// <summary>
/// Runs work that blocks outside the thread pool. The pool starts with one thread for each processor, so on a small host such work would
/// hold up heartbeats, Raft and streams.
/// </summary>
internal static class OwnThread
{
    public static Task RunAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
