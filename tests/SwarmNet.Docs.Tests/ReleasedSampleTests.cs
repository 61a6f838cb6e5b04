namespace SwarmNet.Docs.Tests;

/// <summary>The README samples of an earlier release compile and run, unchanged, against the current packages.</summary>
public sealed class ReleasedSampleTests
{
    private static IReadOnlyList<ReadmeSample> Samples { get; } = ReadmeSample.Parse(
        "a74896d", File.ReadAllText(Path.Combine(Package.Repository, "tests", "SwarmNet.Docs.Tests", "Releases", "a74896d.md")));

    private static IEnumerable<ReadmeSample> HostSamples => Samples.Where(sample => !NeedsEsp(sample));

    [Test]
    public void All_samples_are_found() => Assert.That(Samples, Has.Count.EqualTo(13));

    [TestCaseSource(nameof(Samples))]
    public void It_compiles(ReadmeSample sample) => Assert.That(SampleCompiler.Errors(sample.Code), Is.Empty, sample.Code);

    [TestCaseSource(nameof(HostSamples))]
    [Category("Kernel")]
    public void It_runs(ReadmeSample sample) => SampleRunner.Run(sample);

    [Test]
    [Category("Guest")]
    [Category("Long")]
    public void The_sample_that_needs_ESP_runs_in_the_guest() => SampleRunner.Run(Samples.Single(NeedsEsp), inGuest: true);

    private static bool NeedsEsp(ReadmeSample sample) => sample.Code.Contains("TunnelEncryption", StringComparison.Ordinal);
}
