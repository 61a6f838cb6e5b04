namespace SwarmNet.Features.Volumes;

/// <summary>Runs the commands whose answer is no stored object.</summary>
internal static class StoreCommand
{
    /// <summary>Runs a command in one transaction, with the rights of <paramref name="control"/>.</summary>
    public static async Task<T> RunAsync<T>(ControlApi control, Func<StoreTransaction, T> command, CancellationToken cancellationToken)
    {
        T result = default!;
        await control.WriteAsync(
            transaction =>
            {
                result = command(transaction);
                return transaction.View.Cluster!;
            },
            cancellationToken);
        return result;
    }
}
