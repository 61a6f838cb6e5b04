using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests.Differential;

/// <summary>Changes each kind of input between two builds, beside Docker Engine. <c>builds.sh</c> has the cases.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
internal sealed class BuildCacheTests
{
    private EnginePair _engines = null!;

    private static IEnumerable<string> Changes => FunctionsLike("change");

    private static IEnumerable<string> Mounts => FunctionsLike("mount");

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "scripts", "install-packages.sh"), ["buildah"], 600)).Ok();
        _engines = await EnginePair.StartAsync();
    }

    [OneTimeTearDown]
    public async Task StopAsync() => await (_engines?.DisposeAsync() ?? ValueTask.CompletedTask);

    [TestCaseSource(nameof(Changes))]
    public async Task A_changed_input_gives_the_image_that_Docker_builds(string change)
    {
        var outputs = await Task.WhenAll(RunAsync(_engines.Ours, $"twice {change}"), RunAsync(_engines.Docker, $"twice {change}"));
        var docker = outputs[1].Split('\n')[..^1];
        Assert.That(docker[..(docker.Length / 3)], Is.Not.EqualTo(docker[^(docker.Length / 3)..]), "the change has an effect");
        Assert.That(outputs[0], Is.EqualTo(outputs[1]));
    }

    [Test]
    public async Task A_changed_link_is_copied() =>
        Assert.That(await RunAsync(_engines.Ours, "twice link_target"), Is.EqualTo("1\n2\n2\ncached"));

    [TestCase("HTTP_PROXY")]
    [TestCase("https_proxy")]
    public async Task A_proxy_reaches_the_steps_and_stays_out_of_the_image(string name) =>
        Assert.That(await RunAsync(_engines.Ours, $"undeclared_proxy {name}"), Is.EqualTo("in the step: 1\nin the image: 0"));

    [TestCaseSource(nameof(Mounts))]
    public async Task A_step_that_mounts_files_is_cached_until_they_change(string mount) =>
        Assert.That(await RunAsync(_engines.Ours, $"twice {mount}"), Is.EqualTo("1\n2\n2\ncached"));

    private static IEnumerable<string> FunctionsLike(string prefix) =>
        Regex.Matches(File.ReadAllText(ComparedEngine.PathOf("builds.sh")), $@"^{prefix}_\w+", RegexOptions.Multiline)
            .Select(name => name.Value);

    private static Task<string> RunAsync(ComparedEngine engine, string command) =>
        engine.RunAsync($". {ComparedEngine.PathOf("builds.sh")}; {command}");
}
