namespace SwarmNet.Cluster.Tests.Clients;

/// <summary>The portable packages on .NET's Windows runtime.</summary>
[Category("Kernel")]
[Category("Long")]
public sealed class WineTests
{
    private const int Seconds = 1500;

    private static readonly string s_wine = Path.Combine(LabHarness.Repository, "tests/tools/wine.sh");

    private string _folder = null!;

    [OneTimeSetUp]
    public async Task PrepareAsync()
    {
        _folder = Directory.CreateTempSubdirectory("swarmnet-wine-").FullName;
        (await CommandResult.RunAsync(s_wine, ["prepare", _folder], Seconds)).Ok();
    }

    [OneTimeTearDown]
    public void Remove() => Directory.Delete(_folder, recursive: true);

    [TestCase("Compose")]
    [TestCase("Dns")]
    [TestCase("Gossip")]
    [TestCase("Grammar")]
    [TestCase("Raft")]
    public async Task The_quick_tests_pass_under_Wine(string package) =>
        TestContext.Out.WriteLine((await CommandResult.RunAsync(s_wine, ["test", _folder, package], Seconds)).Ok().Output);
}
