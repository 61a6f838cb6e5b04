using System.Diagnostics;
using System.IO.Compression;
using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.StackBackups;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Tests;

public sealed class StackArchiveTests
{
    private static readonly StackManifest s_oneVolume = new() { Volumes = [new() { Folder = "volumes/data" }] };

    private string _folder = null!;

    /// <summary>A real backup. Every later release must read it, so it is never made again.</summary>
    private static byte[] Format1 => File.ReadAllBytes(Path.Combine(TestContext.CurrentContext.TestDirectory, "Golden/stack-backup-1.tar"));

    [SetUp]
    public void SetUp() => _folder = Directory.CreateTempSubdirectory().FullName;

    [TearDown]
    public void TearDown() => FileTree.Remove(_folder);

    [Test]
    public void The_stored_archive_of_format_1_gives_every_part()
    {
        var archive = Open(Format1);
        archive.ReadParts(Save, Save, Save);
        Assert.That(archive.Manifest.Secrets.Single().Data, Is.EqualTo("sesame\n"u8.ToArray()));
        Assert.That(archive.Manifest.Configs.Single().Data, Is.EqualTo("debug=false"u8.ToArray()));
        Assert.That(
            Shell("tar -xf sample_data; cat same; stat -c %s sparse; tar -xOf uploads ./content/logo"),
            Is.EqualTo("monday\n1048576\nlogo\n"));
        Assert.That(
            Shell("tar -xOf localhost-sample-latest manifest.json"), Does.Contain(archive.Manifest.Images[0].ID[7..]));

        using var site = File.OpenRead($"{_folder}/site");
        var files = FileSet.Parse("sample", archive.Manifest.Files[0].Pin)!;
        Assert.That(
            FileSetArchive.ReadManifest(site, files.Digest).Entries.Select(one => one.Path), Is.EqualTo(["", "index.html", "link"]));
        Assert.That(site.Length, Is.EqualTo(files.SizeBytes));
        Assert.That(
            Check(Format1).Out, Does.Contain("1 service, 2 volumes, 1 image, 1 secret, 1 config").And.Contain("./site is in files/site"));
    }

    [Test]
    public void Every_cut_and_every_changed_block_is_refused()
    {
        var whole = Format1;
        for (var at = 0; at < whole.Length; at += TarBlock.Bytes)
        {
            Assert.That(() => Open(whole[..at]).ReadParts(), Throws.TypeOf<InvalidDataException>(), $"cut at {at}");
            var changed = whole.ToArray();
            changed[at + (at % 31)] ^= 0x81;
            Assert.That(() => Open(changed).ReadParts(), Throws.TypeOf<InvalidDataException>(), $"changed after {at}");
        }

        Assert.That(Check([.. whole, .. whole]).Error, Does.Contain("something follows its end"));
        Assert.That(Check([.. whole, .. new byte[5000]]).ExitCode, Is.Zero);
    }

    [Test]
    public void A_reader_that_hangs_ends_the_backup_and_a_slow_source_does_not()
    {
        var pipe = new System.IO.Pipelines.Pipe();
        using var output = new HashedStream(pipe.Writer.AsStream());
        var time = new HourlyTime();
        StalledReader.Guard(time, output, () => SpinWait.SpinUntil(() => time.Hours > 2));
        Assert.That(
            () => StalledReader.Guard(time, output, () => output.Write(new byte[1 << 20])),
            Throws.TypeOf<CliException>().With.Message.Contains("has taken nothing for 10 minutes"));
        pipe.Reader.Complete();
    }

    [Test]
    public void A_compressed_archive_is_read_and_a_cut_one_is_refused([Values] bool isZstd)
    {
        using var bytes = new MemoryStream();
        using (Stream packer = isZstd ? new ZstdSharp.CompressionStream(bytes) : new GZipStream(bytes, CompressionLevel.Fastest))
        {
            packer.Write(Format1);
        }

        var packed = bytes.ToArray();
        Assert.That(Check(packed).Out, Does.StartWith("The archive is whole"));
        Assert.That(new[] { packed[..^2], packed[..999] }.Select(cut => Check(cut).Error), Has.All.StartWith("this is not a whole stack"));
    }

    [Test]
    public void An_archive_that_tar_has_packed_again_is_told_how_to_use_its_folders()
    {
        File.WriteAllBytes($"{_folder}/first.tar", Format1);
        Shell("mkdir files; tar -xf first.tar -C files; tar -czf again.tgz -C files .");

        Assert.That(Check(File.ReadAllBytes($"{_folder}/again.tgz")).Error, Does.Contain("packed it again").And.Contain("volume import"));
    }

    [Test]
    public void A_later_format_is_refused()
    {
        var later = Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(Format1).Replace("\"Format\": 1", "\"Format\": 2"));
        Assert.That(Check(later).Error, Does.StartWith("the archive has format 2, and this release reads format 1"));
    }

    [TestCase("volumes/data/../../x", "")]
    [TestCase("/volumes/data/x", "")]
    [TestCase("volumes/data/link/x", "")]
    [TestCase("volumes/data/x", "secrets/key")]
    [TestCase("volumes/data/x", "volumes/data/../other/x")]
    public void A_path_that_leads_outside_is_refused_despite_a_right_checksum(string name, string hardLink)
    {
        var result = Check(Write((_, raw) =>
        {
            raw.Add(new(ArchiveEntryType.Directory, "volumes/data/"));
            raw.Add(new(ArchiveEntryType.SymbolicLink, "volumes/data/link") { LinkName = _folder });
            raw.Add(new(hardLink == "" ? ArchiveEntryType.File : ArchiveEntryType.HardLink, name) { LinkName = hardLink });
        }));
        Assert.That((result.ExitCode, result.Error.Contains("leads outside")), Is.EqualTo((1, true)), result.Error);
    }

    [Test]
    public async Task Odd_files_come_back_as_they_were_by_a_restore_and_by_tar()
    {
        Shell("""
            mkdir original restored; cd original; long=$(printf 'n%.0s' {1..200}); mkdir -p $long/$long a/b a.b empty
            echo one >$long/$long/file; ln $long/$long/file z; ln -s $long/$long/file link; ln -s ./a dot; mkfifo pipe
            echo two >$'bad\xff\nname'; echo three >'ü = x'; echo four >${long:0:95}; touch -d 1960-01-01 a/b/old; chmod 2750 .
            for name in sparse $long/sparse; do truncate -s 3M $name; echo end >>$name; done; ln sparse twin
            """);
        using var export = new MemoryStream();
        await VolumeArchive.WriteAsync($"{_folder}/original", export, isLive: false, default);
        var archive = Write((writer, _) => writer.AddVolume("volumes/data", new MemoryStream(export.ToArray())));
        await File.WriteAllBytesAsync($"{_folder}/backup.tar", archive);
        Open(archive).ReadParts(Save);
        Shell("tar --warning=no-timestamp -xpf backup.tar; tar --warning=no-timestamp -xpf data -C restored");

        Assert.That(archive, Has.Length.LessThan(1 << 20));
        Assert.That(new[] { Describe("restored"), Describe("volumes/data") }, Is.All.EqualTo(Describe("original")));
        Assert.That(
            () => Write((writer, _) => writer.AddVolume("volumes/data", new MemoryStream(export.ToArray()[..^TarBlock.Bytes]))),
            Throws.TypeOf<InvalidDataException>(),
            "a node that fails sends no checksum");

        string Describe(string tree) =>
            Shell($"cd {tree}; find . -printf '%p %y %m %n %l %T@\\n' -type f -exec cksum {{}} + | sort | cat -v");
    }

    [Test]
    public void A_part_is_never_sent_twice() => Assert.That(
        () => Open(Format1).ReadParts((_, copy) => Array.ForEach([Stream.Null, Stream.Null], copy)), Throws.TypeOf<CliException>());

    [TestCase("--record", "needs --check")]
    [TestCase("--check --replace", "cannot be combined with --replace")]
    [TestCase("--volume data --drop-constraints", "cannot be combined with --drop-constraints")]
    [TestCase("--name a/b", "expected a lower-case letter")]
    public void Flags_without_an_effect_are_refused(string flags, string error) =>
        Assert.That(new Cli("swarm").Run(null, ["stack", "restore", .. flags.Split(' '), "-"]).Error, Does.Contain(error));

    private static BackupReader Open(byte[] archive) => new(new HashedStream(new MemoryStream(archive)));

    private static Cli.Result Check(byte[] archive) => new Cli("swarm") { Input = archive }.Run(null, "stack", "restore", "--check", "-");

    private static byte[] Write(Action<BackupWriter, ArchiveWriter> addVolume)
    {
        using var bytes = new MemoryStream();
        using var output = new HashedStream(bytes);
        var writer = new BackupWriter(output, s_oneVolume);
        writer.WriteHead();
        addVolume(writer, new ArchiveWriter(output));
        writer.Finish();
        return bytes.ToArray();
    }

    private void Save(ArchivePart part, Action<Stream> copy)
    {
        using var file = File.Create(Path.Combine(_folder, Path.GetFileName(part.Folder)));
        copy(file);
    }

    private string Shell(string script)
    {
        var start = new ProcessStartInfo("bash", ["-ec", script]) { WorkingDirectory = _folder, RedirectStandardOutput = true };
        using var shell = Process.Start(start)!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.That(shell.ExitCode, Is.Zero, script);
        return output;
    }

    /// <summary>An hour passes with each look at it.</summary>
    private sealed class HourlyTime : TimeProvider
    {
        public int Hours { get; private set; }

        public override long GetTimestamp() => ++Hours * 3600 * TimestampFrequency;
    }
}
