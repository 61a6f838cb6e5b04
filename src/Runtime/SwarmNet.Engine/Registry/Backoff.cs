namespace SwarmNet.Engine.Registry;

/// <summary>The pauses between attempts. They add up to 50 seconds as Docker's do, but start shorter.</summary>
internal sealed class Backoff(TimeProvider time)
{
    private static readonly double[] s_seconds = [0.25, 0.75, 2, 4, 8, 10, 10, 15];

    /// <summary>Pauses so far.</summary>
    public int Count { get; private set; }

    /// <summary>Null when it is time to give up.</summary>
    public TimeSpan? Next => Count < s_seconds.Length ? TimeSpan.FromSeconds(s_seconds[Count]) : null;

    public Task WaitAsync(CancellationToken cancellationToken) =>
        Task.Delay(TimeSpan.FromSeconds(s_seconds[Count++]), time, cancellationToken);

    public void Reset() => Count = 0;
}
