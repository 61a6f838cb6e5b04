using System.Text;
using SwarmNet.Ca;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Tests.Migration;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class MigrateCommandTests
{
    private RecordedDockerState _docker = null!;
    private string _folder = null!;

    [SetUp]
    public void SetUp() => (_docker, _folder) = (new RecordedDockerState(), Directory.CreateTempSubdirectory("swarm-cli-").FullName);

    [TearDown]
    public void TearDown()
    {
        _docker.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Test]
    public void The_objects_are_listed_and_dockers_folder_stays_unchanged([Values] bool isDryRun)
    {
        var before = DockersFiles();
        var path = Path.Combine(_folder, "swarm.backup");
        var result = WithInput(_docker.Answer("unlock-key")).Run(null, "migrate", "--from", _docker.Root, $"--dry-run={isDryRun}", path);
        Assert.That((result.ExitCode, result.Error), Is.EqualTo((0, "")));
        Assert.That(result.Out, Does.Contain("""
              Nodes:    recorded
              Networks: back (10.44.0.0/24), bridge, host, ingress (10.0.0.0/24)
              Services: web
              Secrets:  early, late
              Configs:  page
              Tasks:    1 (1 running)
            """));
        Assert.That(DockersFiles(), Is.EqualTo(before));
        Assert.That(File.Exists(path), Is.Not.EqualTo(isDryRun));
        if (!isDryRun)
        {
            Assert.That(BackupCodec.IsWhole(File.ReadAllBytes(path)));
            Assert.That(File.GetUnixFileMode(path), Is.EqualTo(UnixFileMode.UserRead | UnixFileMode.UserWrite));
        }
    }

    [Test]
    public void A_missing_or_wrong_unlock_key_is_refused([Values] bool isGiven)
    {
        var cli = WithInput(isGiven ? UnlockKey.Create().ToString() : "");
        var result = cli.Run(null, "migrate", "--from", _docker.Root, Path.Combine(_folder, "swarm.backup"));
        Assert.That((result.ExitCode, result.Out), Is.EqualTo((1, "")));
        Assert.That(result.Error, Does.StartWith(isGiven ? "The unlock key does not open" : "Docker's state is locked"));
        Assert.That(Directory.GetFiles(_folder), Is.Empty);
    }

    [Test]
    public void The_file_must_be_named_and_outside_dockers_folder()
    {
        Assert.That(WithInput("").Run(null, "migrate", "--from", _docker.Root).Error, Does.StartWith("name the file to write"));
        var inside = Path.Combine(_docker.Root, "swarm.backup");
        Assert.That(WithInput("").Run(null, "migrate", "--from", _docker.Root, inside).Error, Does.Contain("is in Docker's folder"));
    }

    private static Cli WithInput(string line) => new("swarm") { Input = Encoding.UTF8.GetBytes(line + "\n") };

    private string[] DockersFiles() =>
    [
        .. Directory.GetFileSystemEntries(_docker.Root, "*", SearchOption.AllDirectories).Order()
            .Select(path => $"{path} {File.GetLastWriteTimeUtc(path):O}"),
    ];
}
