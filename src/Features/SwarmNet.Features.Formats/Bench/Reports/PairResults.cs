using SwarmNet.Features.Bench.Load;

namespace SwarmNet.Features.Bench.Reports;

/// <summary>Collects the samples and failures of one pair.</summary>
internal sealed class PairResults(IReadOnlyList<BenchPath> paths)
{
    private readonly List<(string Path, LoadSample Sample)> _samples = [];
    private readonly List<(string Path, string? Test, string Text)> _problems = [];
    private readonly List<(double? Client, double? Server)> _otherLoads = [];

    public void AddOtherLoad((double? Client, double? Server) load) => _otherLoads.Add(load);

    public void Add(BenchPath path, LoadSample sample) => _samples.Add((path.Name, sample));

    /// <summary>Records that a test has failed, or with a null test the whole path.</summary>
    public void Fail(BenchPath path, string? test, string reason) =>
        _problems.Add((path.Name, test, test is null ? $"not measured: {reason}" : $"{test} failed: {reason}"));

    public bool HasFailed(BenchPath path, string test) => _problems.Exists(one => one.Path == path.Name && (one.Test ?? test) == test);

    public PairReport Report(BenchHost client, BenchHost server, string error)
    {
        var samples = _samples.ToLookup(one => one.Path, one => one.Sample);
        var reports = paths.Select(path => new PathReport(
            path.Name,
            path.Baseline,
            [.. _problems.Where(one => one.Path == path.Name).Select(one => one.Text)],
            Figures.Of(samples[path.Name], samples[path.Baseline]),
            [.. samples[path.Name]]));
        var sharesMachine = paths.Where(path => !path.IsLocal).SelectMany(path => samples[path.Name]).Any(sample => sample.SharesMachine);
        return new PairReport(
            client with { OtherLoad = _otherLoads.Average(load => load.Client) },
            server with { OtherLoad = _otherLoads.Average(load => load.Server) },
            sharesMachine,
            [.. reports],
            error);
    }
}
