namespace SwarmNet.EngineApi.Audit;

/// <summary>How many refusals of a minute are written down. The others are counted, and the next one that is written says how many.</summary>
internal sealed class RefusalLimit(TimeProvider time)
{
    public const int PerSource = 20;
    public const int InAll = 100;

    private readonly Lock _lock = new();
    private readonly List<string> _sources = [];
    private long _began = time.GetTimestamp();
    private long _omitted;

    /// <summary>Null when this one is only counted; else how many were since the last.</summary>
    public long? Take(string source)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_began) >= TimeSpan.FromMinutes(1))
            {
                _began = time.GetTimestamp();
                _sources.Clear();
            }

            if (_sources.Count >= InAll || _sources.Count(other => other == source) >= PerSource)
            {
                _omitted++;
                return null;
            }

            _sources.Add(source);
            (var omitted, _omitted) = (_omitted, 0);
            return omitted;
        }
    }
}
