namespace SwarmNet.Overlay.Mesh;

/// <summary>Tells from the rate of published connections whether the host's own TIME-WAIT would fill its table. Pure.</summary>
internal sealed class TrackingLoad
{
    /// <summary>The part of the free entries that ended connections may take. A flow keeps its first timeouts, so it is small.</summary>
    public const double ShareOfRoom = 0.5;

    // A shorter burst counts as spread over this time.
    private const double RateSeconds = 5;

    private readonly Queue<Sample> _samples = new();
    private (ulong Connections, double Time)? _last;

    /// <summary>Takes a reading, and returns whether the load needs the short TIME-WAIT.</summary>
    /// <param name="now">A steady clock in seconds.</param>
    /// <param name="connections">A counter of new connections, which may start again from 0.</param>
    /// <param name="usage">The table.</param>
    /// <param name="hostSeconds">The host's own TIME-WAIT.</param>
    /// <param name="wasShort">Whether the connections since the last reading got the short one.</param>
    public bool IsHigh(double now, ulong connections, TableUsage usage, uint hostSeconds, bool wasShort)
    {
        if (_last is var (counted, then) && connections != counted)
        {
            ulong added = connections > counted ? connections - counted : connections;
            _samples.Enqueue(new(then, now, added, wasShort ? TrackingRules.TimeWaitSeconds : hostSeconds));
        }

        _last = (connections, now);
        while (_samples.TryPeek(out Sample oldest) && oldest.End + hostSeconds < now)
        {
            _samples.Dequeue();
        }

        double rate = _samples.Sum(sample => sample.CountSince(now - RateSeconds)) / RateSeconds;
        double ownEntries = _samples.Sum(sample => sample.CountSince(now - sample.LifeSeconds));
        double room = (usage.Capacity * TrackingPolicy.MaxShare) - Math.Max(0, usage.Count - ownEntries);
        return usage.Capacity > 0 && rate > 0 && rate * hostSeconds > room * ShareOfRoom;
    }

    private readonly record struct Sample(double Start, double End, ulong Count, uint LifeSeconds)
    {
        public double CountSince(double time) => time <= Start ? Count : time >= End ? 0 : Count * (End - time) / (End - Start);
    }
}
