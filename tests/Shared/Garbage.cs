namespace SwarmNet.Testing;

internal static class Garbage
{
    /// <summary>Makes something on another thread, whose stack leaves no reference behind, and runs the finalizers.</summary>
    public static void Abandon(Action create)
    {
        new TaskFactory().StartNew(create, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Wait();
        GC.Collect();
        GC.WaitForPendingFinalizers();
    }
}
