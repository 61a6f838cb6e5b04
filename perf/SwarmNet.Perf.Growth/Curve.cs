namespace SwarmNet.Perf.Growth;

/// <summary>The times of one cost of one workload, by size.</summary>
/// <param name="Workload">Its name.</param>
/// <param name="Cost">What was timed.</param>
/// <param name="Way">Where there are several to the same end; else empty.</param>
internal sealed record Curve(string Workload, Cost Cost, string Way)
{
    private const double MostSeconds = 30;

    private readonly SortedDictionary<int, List<double>> _seconds = [];

    public string Name => Way.Length == 0 ? Workload : $"{Workload}, {Way}";

    /// <summary>Medians, by rising size.</summary>
    public List<(int Count, double Seconds)> Points => [.. _seconds.Select(static size => (size.Key, size.Value.Order().ElementAt(size.Value.Count / 2)))];

    /// <summary>Between the two largest sizes: 0 = the time does not grow, 1 = in proportion, 2 = with the square.</summary>
    public double Exponent => Points is [.., var a, var b] ? Math.Log(b.Seconds / a.Seconds) / Math.Log((double)b.Count / a.Count) : 0;

    public void Add(int count, TimeSpan time) => (_seconds.TryGetValue(count, out List<double>? times) ? times : _seconds[count] = []).Add(time.TotalSeconds);

    /// <summary>Whether it ends in time at this size, if it goes on growing as it did.</summary>
    public bool IsAffordable(int count) => Points is not [.., var last] || last.Count == count || last.Seconds * Math.Pow((double)count / last.Count, Exponent) <= MostSeconds;
}
