namespace SwarmNet.Docs.Tests;

/// <summary>The version that <c>src/Version.targets</c> gives to the packages and to the program.</summary>
[Category("Slow")]
public sealed class BuildVersionTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);

    private string _folder = null!;

    private string Full => Path.Combine(_folder, "full");

    private string Shallow => Path.Combine(_folder, "shallow");

    [OneTimeSetUp]
    public void CreateRepositories()
    {
        _folder = Directory.CreateTempSubdirectory("swarmnet-version-").FullName;
        Git("init", Full);
        for (int i = 0; i < 3; i++)
        {
            Git("-C", Full, "-c", "user.name=t", "-c", "user.email=t@example.test", "commit", "--no-gpg-sign", "--allow-empty", "-m", "m");
        }

        Git("clone", "--depth", "2", $"file://{Full}", Shallow);
    }

    [OneTimeTearDown]
    public void Remove() => Directory.Delete(_folder, recursive: true);

    [Test]
    public void The_build_number_is_the_number_of_commits() => Assert.That(VersionOf(Full), Is.EqualTo("1.2.3.3"));

    [Test]
    public void A_shallow_clone_has_no_build_number() => Assert.That(VersionOf(Shallow), Is.EqualTo("1.2.3"));

    [Test]
    public void A_copy_without_history_takes_a_given_build_number() => Assert.That(VersionOf(_folder, "77"), Is.EqualTo("1.2.3.77"));

    private static void Git(params string[] arguments) => Command.Run("git", TimeLimit, "git", arguments);

    private static string VersionOf(string repository, string? number = null) => Command.Run(
        "dotnet msbuild",
        TimeLimit,
        "env",
        [
            $"SWARMNET_BUILD_NUMBER={number}", "dotnet", "msbuild", Package.All.First().Project, "-nodeReuse:false",
            "-t:ComputeBuildVersion", "-getProperty:PackageVersion", "-p:VersionPrefix=1.2.3", $"-p:VersionedRepository={repository}",
        ]).Trim();
}
