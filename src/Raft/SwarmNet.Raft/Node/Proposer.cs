namespace SwarmNet.Raft;

/// <summary>Tells the outcome to what waits for an entry: a TaskCompletionSource of its index, an <see cref="IProposer"/>, or null.</summary>
internal static class Proposer
{
    public static void Succeed(object? proposer, ulong index)
    {
        (proposer as IProposer)?.Applied();
        (proposer as TaskCompletionSource<ulong>)?.TrySetResult(index);
    }

    public static void Fail(object? proposer, Exception reason)
    {
        (proposer as IProposer)?.Failed(reason);
        (proposer as TaskCompletionSource<ulong>)?.TrySetException(reason);
    }
}
