namespace SwarmNet.Docs.Tests;

/// <summary>
/// The samples and README programs of the latest release compile and run against the current packages. They are unchanged, except for the
/// steps of the changelog.
/// </summary>
public sealed class ReleasedSampleTests
{
    private LocalFeed? _feed;
    private bool _isBuilt;

    // The manual's other blocks are fragments.
    private static IEnumerable<ReadmeSample> Blocks => Release.Readmes.SelectMany(Parse).Union(Programs);

    private static IEnumerable<ReadmeSample> Programs => Release.Pages.SelectMany(Parse).Where(sample => sample.IsRun);

    [OneTimeTearDown]
    public void Remove() => _feed?.Dispose();

    [Test]
    public void All_programs_of_the_release_are_found()
    {
        Release.Require();
        Assert.That((Release.Readmes.Count(), Blocks.Count(), Programs.Count()), Is.EqualTo((15, 30, 26)));
    }

    [TestCaseSource(nameof(Blocks))]
    public void It_compiles(ReadmeSample sample) => Assert.That(SampleCompiler.Errors(sample.Code), Is.Empty, sample.Code);

    [TestCaseSource(nameof(Programs))]
    [Category("Kernel")]
    public void It_runs(ReadmeSample sample) => SampleRunner.Run(sample);

    [Test]
    [Category("Long")]
    public void The_samples_that_need_a_registry_compile([Values("seats", "overlay-containers")] string name) =>
        Assert.That(BuiltFeed().SampleOf(name), Does.Exist);

    [Test]
    [Category("Kernel")]
    [Category("Long")]
    public Task The_mini_swarm_runs() => RunAsync(MiniSwarmScenario.RunAsync, BuiltFeed().SampleOf("mini-swarm"));

    [Test]
    [Category("Kernel")]
    [Category("Long")]
    public Task The_CNI_plugin_runs() => RunAsync(CniScenario.RunAsync, BuiltFeed().SampleOf("swarmnet-cni"));

    [Test]
    [Category("Long")]
    public Task The_key_value_store_runs() => RunAsync(KeyValueScenario.RunAsync, BuiltFeed().SampleOf("key-value"));

    [Test]
    [Category("Long")]
    public Task The_DNS_server_runs() =>
        RunAsync(DnsServerScenario.RunAsync, Path.ChangeExtension(BuiltFeed().SampleOf("dns-server"), null));

    private static IEnumerable<ReadmeSample> Parse((string Path, string Text) page) => ReadmeSample.Parse(page.Path, page.Text);

    // The time limit begins after the build, which only the first test pays for.
    private static async Task RunAsync(Func<string, CancellationToken, Task> scenario, string program)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        await scenario(program, timeout.Token);
    }

    private LocalFeed BuiltFeed()
    {
        Release.Require();
        if (_feed is null)
        {
            _feed = new LocalFeed();
            _feed.Pack(Package.All);
            _feed.BuildPrograms([], Release.Samples);
            _isBuilt = true;
        }

        Assert.That(_isBuilt, Is.True, "The samples could not be built. The first test that failed has the errors.");
        return _feed;
    }
}
