using System.Diagnostics.Metrics;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Engine;

/// <summary>Observable instruments that share one reading for each collection: the next is taken when one of them is asked a second time.</summary>
internal sealed class Observation<T>(Meter meter, Func<List<(T Value, Tag[] Tags)>> read)
{
    private readonly HashSet<string> _served = [];
    private List<(T Value, Tag[] Tags)>? _rows;

    public void Gauge(string name, string unit, string description, Func<T, double> figure) => meter.CreateObservableGauge(name, () => Measure(name, figure), unit, description);

    /// <summary>A gauge that only some rows have.</summary>
    public void Gauge(string name, string unit, string description, Func<T, double> figure, Func<T, bool> has) =>
        meter.CreateObservableGauge(
            name,
            () => Rows(name).Where(row => has(row.Value)).Select(row => new Measurement<double>(figure(row.Value), row.Tags)),
            unit,
            description);

    public void Counter(string name, string unit, string description, Func<T, double> figure) => meter.CreateObservableCounter(name, () => Measure(name, figure), unit, description);

    /// <summary>Several series for each row, told apart by one more tag.</summary>
    public void Counter(string name, string unit, string description, params (Func<T, double> Figure, Tag Tag)[] parts) => meter.CreateObservableCounter(
        name, () => Rows(name).SelectMany(row => parts.Select(part => new Measurement<double>(part.Figure(row.Value), row.Tags.Append(part.Tag)))), unit, description);

    private IEnumerable<Measurement<double>> Measure(string name, Func<T, double> figure) => Rows(name).Select(row => new Measurement<double>(figure(row.Value), row.Tags));

    private List<(T Value, Tag[] Tags)> Rows(string instrument)
    {
        lock (_served)
        {
            if (_rows is null || _served.Contains(instrument))
            {
                _rows = read();
                _served.Clear();
            }

            _served.Add(instrument);
            return _rows;
        }
    }
}
