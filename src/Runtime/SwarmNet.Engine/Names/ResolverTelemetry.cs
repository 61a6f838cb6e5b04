using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Engine.Names;

/// <summary>Keeps the resolver's counts and log messages until a daemon fetches them. Thread-safe.</summary>
internal sealed class ResolverTelemetry : ILogger, IDisposable
{
    /// <summary>While no daemon is there, older ones are dropped.</summary>
    private const int MaxLines = 256;

    private static readonly Meter s_meter = new("SwarmNet.Dns");

    private readonly MeterListener _listener = new();
    private readonly Dictionary<(Instrument, int, object?, object?, object?), ResolverReport.Types.Count> _counts = [];
    private readonly ConcurrentQueue<ResolverReport.Types.Line> _lines = [];

    /// <summary>The daemon's side: counts and says the same.</summary>
    public static void Repeat(ResolverReport report, ILogger logger)
    {
        foreach (var count in report.Counts)
        {
            Tag[] tags = [.. count.Tags.Select(tag => new Tag(tag.Key, tag.Value))];
            if (count.Bounds.Count == 0)
            {
                s_meter.CreateCounter<long>(count.Name, count.Unit, count.Description).Add(count.Increase, tags);
                continue;
            }

            // A bucket's mean as often as it had values: the same buckets and the same sum.
            var histogram = s_meter.CreateHistogram<double>(count.Name, count.Unit, count.Description, advice: new() { HistogramBucketBoundaries = count.Bounds });
            for (long i = 0; i < count.Increase && histogram.Enabled; i++)
            {
                histogram.Record(count.Sum / count.Increase, tags);
            }
        }

        foreach (var line in report.Lines)
        {
            logger.Log((LogLevel)line.Level, line.EventId, "Resolver: {Message}", line.Text);
        }
    }

    /// <summary>Only in a process of its own: the daemon's counters need no carrying.</summary>
    public void Listen()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument is (Counter<long> or Histogram<double>) and { Meter.Name: "SwarmNet.Dns" })
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Count(instrument, value, 0, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Count(instrument, 1, value, tags));
        _listener.Start();
    }

    public ResolverReport Take()
    {
        var report = new ResolverReport();
        while (_lines.TryDequeue(out var line))
        {
            report.Lines.Add(line);
        }

        lock (_counts)
        {
            foreach (var count in _counts.Values.Where(count => count.Increase > 0))
            {
                report.Counts.Add(count.Clone());
                (count.Increase, count.Sum) = (0, 0);
            }
        }

        return report;
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        _lines.Enqueue(new() { Level = (int)logLevel, EventId = eventId.Id, Text = $"{formatter(state, exception)} {exception}".TrimEnd() });
        _ = _lines.Count > MaxLines && _lines.TryDequeue(out _);
    }

    public void Dispose() => _listener.Dispose();

    /// <summary>No instrument of that meter has more than three tags.</summary>
    private void Count(Instrument instrument, long increase, double value, ReadOnlySpan<Tag> tags)
    {
        var bounds = (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries ?? [];
        var bucket = 0;
        while (bucket < bounds.Count && value > bounds[bucket])
        {
            bucket++;
        }

        var key = (instrument, bucket, tags.Length > 0 ? tags[0].Value : null, tags.Length > 1 ? tags[1].Value : null, tags.Length > 2 ? tags[2].Value : null);
        lock (_counts)
        {
            if (!_counts.TryGetValue(key, out var count))
            {
                _counts[key] = count = new() { Name = instrument.Name, Unit = instrument.Unit ?? "", Description = instrument.Description ?? "", Bounds = { bounds } };
                count.Tags.Add(tags.ToArray().ToDictionary(tag => tag.Key, tag => $"{tag.Value}"));
            }

            count.Increase += increase;
            count.Sum += value;
        }
    }
}
