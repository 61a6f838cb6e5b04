namespace SwarmNet.Features.Volumes.Copying;

/// <summary>
/// Runs a pass over a whole volume outside the thread pool. The pool starts with one thread for each processor, so on a small host such a
/// pass would hold up heartbeats and Raft.
/// </summary>
internal static class OwnThread
{
    public static Task RunAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
