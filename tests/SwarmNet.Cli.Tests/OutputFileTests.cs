using System.Text;
using SwarmNet.Features.Backups;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Tests;

/// <summary>Each command that writes a private file, on links, pipes and devices in the test's own folder.</summary>
[TestFixture("backup")]
[TestFixture("save app -o")]
[TestFixture("stack plan -c - shop -o")]
internal sealed class OutputFileTests(string command)
{
    private static readonly byte[] s_backup =
        BackupSealing.Encode(new BackupHeader("cluster", "m1", 41, 6, DateTimeOffset.UnixEpoch), "content"u8, null);

    private string _folder = null!;

    private string Target => Path.Combine(_folder, "target");

    private string Link => Path.Combine(_folder, "link");

    [SetUp]
    public void SetUp() => _folder = Directory.CreateTempSubdirectory("swarm-cli-").FullName;

    [TearDown]
    public void TearDown() => Directory.Delete(_folder, recursive: true);

    [Test]
    public void A_link_stays_and_its_target_is_replaced_by_a_private_file([Values] bool exists)
    {
        if (exists)
        {
            File.WriteAllText(Target, new string('x', 10_000));
        }

        File.CreateSymbolicLink(Link, "target");
        Run(Link);
        Assert.That((new FileInfo(Link).LinkTarget, File.GetUnixFileMode(Target)), Is.EqualTo(("target", DurableFile.Secret)));
        Assert.That(Encoding.UTF8.GetString(File.ReadAllBytes(Target)), Is.EqualTo(Run("-").Out).And.Contain("content"));
        Assert.That(Directory.GetFileSystemEntries(_folder), Has.Length.EqualTo(2));
    }

    [Test]
    public async Task A_pipe_is_written_to([Values] bool isLinked)
    {
        FileNodes.Make(Target, S_IFIFO | 0b110_100_100);
        File.CreateSymbolicLink(Link, "target");
        var reader = Task.Run(() =>
        {
            using var text = new StreamReader(new FileStream(Target, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            return text.ReadToEnd();
        });
        AssertUnchangedBy(isLinked ? Link : Target);
        Assert.That(await reader, Does.Contain("content"));
    }

    [Test]
    [Category("Kernel")]
    public void A_device_keeps_its_type_and_mode([Values] bool isLinked)
    {
        // A null device of the test's own: major 1, minor 3.
        FileNodes.Make(Target, S_IFCHR | 0b110_100_100, (1 << 8) | 3);
        File.CreateSymbolicLink(Link, "target");
        AssertUnchangedBy(isLinked ? Link : Target);
    }

    [Test]
    public void The_longest_name_can_be_written()
    {
        var path = Path.Combine(_folder, new string('x', 255));
        Run(path);
        Assert.That(Directory.GetFiles(_folder), Is.EqualTo((string[])[path]));
    }

    [TestCase("", "is a folder|to a directory")]
    [TestCase("none/file", "none does not exist")]
    public void A_path_that_cannot_be_a_file_is_explained(string name, string reason) =>
        Assert.That(Run(Path.Combine(_folder, name), exitCode: 1).Error, Does.Match(reason));

    private void AssertUnchangedBy(string path)
    {
        var mode = FileNodes.TryGetStatus(Target)!.Value.stx_mode;
        Run(path);
        Assert.That((FileNodes.TryGetStatus(Target)!.Value.stx_mode, new FileInfo(Link).LinkTarget), Is.EqualTo((mode, "target")));
    }

    private Cli.Result Run(string path, int exitCode = 0)
    {
        using var engine = new CannedEngine().On("GET /swarm/backup", s_backup).On("GET /images/get?names=app", "content")
            .On("GET /services", "[]").On("GET /networks", "[]").On("POST /swarm/plan", """{"Steps":[]}""")
            .On("GET /distribution/content:latest/json", "{}");
        var result = new Cli("swarm") { Input = "services: {a: {image: content}}"u8.ToArray() }.Run(engine, [.. command.Split(' '), path]);
        Assert.That(result.ExitCode, Is.EqualTo(exitCode), result.Error);
        return result;
    }
}
