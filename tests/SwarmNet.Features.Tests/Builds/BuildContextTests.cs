using System.Formats.Tar;
using SwarmNet.Features.Builds;

namespace SwarmNet.Features.Tests.Builds;

[Category("Kernel")]
public sealed class BuildContextTests
{
    private string _folder = "";

    [SetUp]
    public void MakeFolder() => _folder = Directory.CreateTempSubdirectory().FullName;

    [TearDown]
    public void RemoveFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public void The_default_name_may_be_in_lower_case() =>
        Assert.That(Unpack("", Text("dockerfile", 3)), Has.Length.EqualTo(3));

    [TestCase("Dockerfile", ".env")]
    [TestCase("web.Dockerfile", "other")]
    public void The_ignore_file_of_a_Dockerfile_replaces_that_of_the_context(string dockerfile, string kept)
    {
        Unpack(
            dockerfile, Text(dockerfile, 1), Text(".env", 1),
            new PaxTarEntry(TarEntryType.RegularFile, ".dockerignore") { DataStream = new MemoryStream("*\n!.env"u8.ToArray()) },
            new PaxTarEntry(TarEntryType.RegularFile, "web.Dockerfile.dockerignore") { DataStream = new MemoryStream("*.*"u8.ToArray()) });

        Assert.That(Path.GetFileName(Directory.GetFiles($"{_folder}/context").Single()), Is.EqualTo(kept));
    }

    [Test]
    public void A_Dockerfile_outside_the_context_is_not_read()
    {
        File.WriteAllText($"{_folder}/outside", "FROM a");
        var link = new PaxTarEntry(TarEntryType.SymbolicLink, "Dockerfile") { LinkName = $"{_folder}/outside" };

        Assert.That(() => Unpack("", link), Throws.Exception.Message.EqualTo("Cannot locate specified Dockerfile: Dockerfile"));
        Assert.That(() => Unpack("../outside"), Throws.Exception.Message.EqualTo("Cannot locate specified Dockerfile: ../outside"));
    }

    [Test]
    public void A_Dockerfile_must_be_a_small_regular_file()
    {
        Assert.That(() => Unpack("a", new PaxTarEntry(TarEntryType.Fifo, "a")), Throws.Exception.Message.Contains("a regular file"));
        Assert.That(() => Unpack("b", Text("b", BuildContext.MaxFileBytes + 1)), Throws.Exception.Message.Contains("at most 1 MiB"));
        Assert.That(() => Unpack("c", Text("c", 0)), Throws.Exception.Message.Contains("cannot be empty"));
    }

    private static PaxTarEntry Text(string name, int bytes) =>
        new(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(new byte[bytes]) };

    private string Unpack(string dockerfile, params TarEntry[] entries)
    {
        var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            entries.Append(Text("other", 1)).ToList().ForEach(writer.WriteEntry);
        }

        archive.Position = 0;
        return BuildContext.Unpack(archive, _folder, new() { Dockerfile = dockerfile }, CancellationToken.None).Dockerfile;
    }
}
