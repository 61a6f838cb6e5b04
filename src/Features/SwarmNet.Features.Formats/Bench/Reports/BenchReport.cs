using SwarmNet.Features.Bench.Load;

namespace SwarmNet.Features.Bench.Reports;

/// <summary>The result of a run, as the JSON file has it.</summary>
internal sealed record BenchReport(int Format, DateTimeOffset Started, BenchSettings Settings, IReadOnlyList<PairReport> Pairs)
{
    public const int CurrentFormat = 1;
}

/// <summary>All paths from one host to another. <c>Error</c> says why the measurement ended early, and is empty otherwise.</summary>
internal sealed record PairReport(BenchHost Client, BenchHost Server, bool SharesMachine, IReadOnlyList<PathReport> Paths, string Error)
{
    public PathReport? Find(string path) => Paths.FirstOrDefault(one => one.Name == path);
}

/// <summary>One end of a pair. What is not known is empty or 0. <c>WireGuard</c> is its path to the other end.</summary>
internal sealed record BenchHost(
    string Name, string Version = "", string Kernel = "", int Processors = 0, string FastPath = "", string WireGuard = "")
{
    public BenchLink? Link { get; init; }

    /// <summary>The share of all processors, from 0 to 1, that other work took in the pauses before the rounds.</summary>
    public double? OtherLoad { get; init; }
}

/// <summary>One path. <c>Baseline</c> names the path that its ratios refer to, and <c>Problems</c> say what was not measured.</summary>
internal sealed record PathReport(
    string Name, string Baseline, IReadOnlyList<string> Problems, IReadOnlyList<Figure> Figures, IReadOnlyList<LoadSample> Samples);

/// <summary>One measure of one test over all rounds, and its ratio to the baseline within each round.</summary>
internal sealed record Figure(string Test, string Measure, string Unit, Spread Value, Spread? Ratio = null);
