namespace SwarmNet.Features.Bench.Load;

/// <summary>What one <see cref="LoadOrder"/> measured.</summary>
/// <param name="Test">A <see cref="LoadTest"/>.</param>
/// <param name="Seconds">How long the load lasted.</param>
/// <param name="Units">Bytes, round trips, connections or datagrams that arrived.</param>
internal sealed record LoadSample(string Test, double Seconds, long Units)
{
    /// <summary>Samples of one round were taken one after another, and ratios are formed between them.</summary>
    public int Round { get; init; }

    /// <summary>Datagrams that were sent and did not arrive.</summary>
    public long Lost { get; init; }

    /// <summary>The 50th, 99th and 99.9th percentile in microseconds, for tests that measure latency.</summary>
    public double[]? Latency { get; init; }

    /// <summary>The rate of its streams was still changing at the time limit.</summary>
    public bool IsUnsteady { get; init; }

    /// <summary>The sum over the streams, for tests that have any.</summary>
    public TcpCounters? Tcp { get; init; }

    /// <summary>How long the processors of the client's machine were busy, with anything.</summary>
    public double ClientCpuSeconds { get; init; }

    /// <summary>The same for the server's machine; null for DNS.</summary>
    public double? ServerCpuSeconds { get; init; }

    /// <summary>Whether client and server run on one kernel, so that both processor times count the same work.</summary>
    public bool SharesMachine { get; init; }
}
