using System.Formats.Tar;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Specs;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class ContainerCopyTests
{
    private string _folder = "";

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("swarm-cli-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [TestCase("web:/etc", "web", "/etc")]
    [TestCase("web:a:b", "web", "a:b")]
    [TestCase("/a:b", null, "/a:b")]
    [TestCase("./a:b", null, "./a:b")]
    [TestCase("a", null, "a")]
    [TestCase("-", null, "-")]
    public void A_container_stands_before_the_first_colon(string text, string? container, string path) =>
        Assert.That(CopyPath.Parse(text), Is.EqualTo(new CopyPath(container, path)));

    [TestCase(true, "/t", true, "/t", "src/a", "src/a")]
    [TestCase(true, "/t/new", null, "/t", "src/a", "new/a")]
    [TestCase(true, "/t/new/", null, "/t", "src", "new")]
    [TestCase(true, "/t/new", null, "/t", "./a", "new/a")]
    [TestCase(false, "/new", null, "/", "src", "new")]
    [TestCase(false, "/t/old", false, "/t", "src", "old")]
    public void A_copy_is_in_a_folder_that_is_there_or_has_the_name_of_one_that_is_not(bool isFolderCopied, string path, bool? isFolder, string folder, string entry, string renamed)
    {
        var target = CopyTarget.Find(isFolderCopied, path, isFolder);

        Assert.That((target.Folder, target.Rename(entry)), Is.EqualTo((folder, renamed)));
    }

    [TestCase(true, "/t/old", false, "cannot copy directory")]
    [TestCase(false, "/t/none/", null, "no such directory")]
    [TestCase(false, "/t/none/.", null, "no such directory")]
    public void A_file_does_not_become_a_folder(bool isFolderCopied, string path, bool? isFolder, string reason) =>
        Assert.That(() => CopyTarget.Find(isFolderCopied, path, isFolder), Throws.TypeOf<CliException>().With.Message.EqualTo(reason));

    [Test]
    public void Files_come_out_of_an_archive_as_they_went_in()
    {
        Directory.CreateDirectory($"{_folder}/a/sub");
        File.WriteAllText($"{_folder}/a/sub/file", "text");
        File.SetUnixFileMode($"{_folder}/a/sub/file", UnixFileMode.UserRead | UnixFileMode.OtherWrite);
        File.WriteAllText($"{_folder}/a/two\nlines", "more");
        File.CreateSymbolicLink($"{_folder}/a/link", "/nowhere");
        Directory.SetLastWriteTimeUtc($"{_folder}/a/sub", DateTime.UnixEpoch);
        using var archive = new MemoryStream();

        FileArchive.Pack(archive, $"{_folder}/a", "a");
        archive.Position = 0;
        new FileArchive(new CopyTarget(_folder, "b")).Unpack(archive);

        Assert.That(File.ReadAllText($"{_folder}/b/sub/file"), Is.EqualTo("text"));
        Assert.That(File.GetUnixFileMode($"{_folder}/b/sub/file"), Is.EqualTo(UnixFileMode.UserRead | UnixFileMode.OtherWrite));
        Assert.That(File.ReadAllText($"{_folder}/b/two\nlines"), Is.EqualTo("more"));
        Assert.That(new FileInfo($"{_folder}/b/link").LinkTarget, Is.EqualTo("/nowhere"));
        Assert.That(Directory.GetLastWriteTimeUtc($"{_folder}/b/sub"), Is.EqualTo(DateTime.UnixEpoch));
    }

    [Test]
    public void A_copy_of_a_file_that_shrinks_has_no_zeros()
    {
        var shrunk = new ShrunkFiles();
        using var archive = PackWhileShrinking(shrunk);

        new FileArchive(new CopyTarget(_folder, "b")).Unpack(archive);

        Assert.That(File.ReadAllText($"{_folder}/b/log"), Is.EqualTo("new"));
        Assert.That(File.ReadAllText($"{_folder}/b/rest"), Is.EqualTo("rest"));
        Assert.That(shrunk.Describe(), Does.StartWith("\"a/log\" shrank"));
    }

    [Test]
    public void A_file_that_shrinks_fails_a_build_with_its_name()
    {
        Directory.CreateDirectory($"{_folder}/a");
        File.WriteAllText($"{_folder}/a/log", "old text");
        File.WriteAllText($"{_folder}/Dockerfile", "FROM scratch");
        using var archive = new ShrinkingTarget($"{_folder}/a/log");
        using var content = new ArchiveContent(_ => new BuildFolder(_folder, "", () => Stream.Null).Write(archive));
        using var engine = new CannedEngine();
        Assert.That(EngineHost.TryParse(engine.Host, null, out var host, out _));
        using var client = new EngineClient(host);

        Assert.That(
            () => client.Send(HttpMethod.Post, "/build", content),
            Throws.TypeOf<IOException>().With.Message.StartsWith("\"a/log\" shrank"));
    }

    [Test]
    public void An_archive_that_reports_a_shrunk_file_fails_its_command([Values("cp", "cp -", "export")] string command)
    {
        var shrunk = new ShrunkFiles();
        using var archive = PackWhileShrinking(shrunk);
        archive.SetLength(archive.Length - 1024);
        archive.Position = archive.Length;
        new ArchiveWriter(archive).Add(shrunk.ToEntry());
        archive.Position = 0;
        if (command == "cp")
        {
            var failure = Assert.Throws<CliException>(() => new FileArchive(new CopyTarget(_folder, "b")).Unpack(archive))!;
            Assert.That(failure.Message, Does.StartWith("\"a/log\" shrank"));
            Assert.That(Directory.GetFiles($"{_folder}/b").Select(File.ReadAllText), Is.EquivalentTo(["new", "rest"]));
            return;
        }

        using var engine = new CannedEngine().On("GET /containers/box/export", archive.ToArray())
            .On("GET /containers/box/archive?path=%2Fa", archive.ToArray());
        var result = new Cli().Run(engine, command == "export" ? ["export", "box"] : ["cp", "box:/a", "-"]);

        Assert.That(result.Error, Does.StartWith("\"a/log\" shrank"));
        Assert.That(result.ExitCode, Is.EqualTo(1));
    }

    [Test]
    public void A_truncated_archive_is_an_error_that_says_what_is_copied()
    {
        using var archive = Archive(new PaxTarEntry(TarEntryType.RegularFile, "first"), new PaxTarEntry(TarEntryType.RegularFile, "two\nlines"));
        archive.SetLength(archive.Length - 1100);

        Assert.That(
            () => new FileArchive(new CopyTarget(_folder, null)).Unpack(archive),
            Throws.TypeOf<CliException>()
                .With.Message.EqualTo("all up to \"first\" is copied, and what follows cannot be read: unexpected EOF"));
        Assert.That(File.Exists($"{_folder}/first"));
    }

    [Test]
    public void A_file_that_is_cut_off_does_not_replace_the_earlier_one()
    {
        File.WriteAllText($"{_folder}/dump", "good");
        using var archive = Archive(new PaxTarEntry(TarEntryType.RegularFile, "dump") { DataStream = new MemoryStream(new byte[9000]) });
        archive.SetLength(5000);

        Assert.That(() => new FileArchive(new CopyTarget(_folder, null)).Unpack(archive), Throws.TypeOf<CliException>());
        Assert.That(Directory.GetFiles(_folder).Select(File.ReadAllText), Is.EqualTo((string[])["good"]));
    }

    [TestCase("../out")]
    [TestCase("a/../../out")]
    [TestCase("way/out")]
    [TestCase("way/deeper/out")]
    public void An_archive_writes_nothing_outside_of_its_folder(string name)
    {
        Directory.CreateDirectory($"{_folder}/in");
        using var archive = Archive(new PaxTarEntry(TarEntryType.SymbolicLink, "way") { LinkName = _folder }, new PaxTarEntry(TarEntryType.RegularFile, name));

        Assert.That(() => new FileArchive(new CopyTarget($"{_folder}/in", null)).Unpack(archive), Throws.TypeOf<CliException>());
        Assert.That(Directory.GetFileSystemEntries(_folder), Is.EqualTo(new[] { $"{_folder}/in" }));
    }

    [Test]
    public void An_archive_links_to_nothing_outside_of_its_folder()
    {
        File.WriteAllText($"{_folder}/secret", "");
        Directory.CreateDirectory($"{_folder}/in");
        using var archive = Archive(new PaxTarEntry(TarEntryType.HardLink, "mine") { LinkName = "../secret" });

        Assert.That(() => new FileArchive(new CopyTarget($"{_folder}/in", null)).Unpack(archive), Throws.TypeOf<CliException>());
        Assert.That(Directory.GetFileSystemEntries($"{_folder}/in"), Is.Empty);
    }

    private static MemoryStream Archive(params TarEntry[] entries)
    {
        var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            Array.ForEach(entries, writer.WriteEntry);
        }

        archive.Position = 0;
        return archive;
    }

    private ShrinkingTarget PackWhileShrinking(ShrunkFiles shrunk)
    {
        Directory.CreateDirectory($"{_folder}/a");
        File.WriteAllText($"{_folder}/a/log", "old text");
        File.WriteAllText($"{_folder}/a/rest", "rest");
        var archive = new ShrinkingTarget($"{_folder}/a/log");
        FileArchive.Pack(archive, $"{_folder}/a", "a", shrunk);
        archive.Position = 0;
        return archive;
    }

    /// <summary>Shortens a file between its header and its content.</summary>
    private sealed class ShrinkingTarget(string path) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (buffer.StartsWith("a/log\0"u8))
            {
                using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
                file.Write("new"u8);
                file.SetLength(file.Position);
            }

            base.Write(buffer);
        }
    }
}
